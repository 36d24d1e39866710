{{- $name := include "quorate.name" . }}
{{- $labels := merge (dict "app" $name) .Values.monitoring.labels }}
{{- if .Values.monitoring.podMonitor }}
{{- range $app := ternary (list $name (printf "%s-backup" $name)) (list $name) .Values.backup.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $app }}
  labels: {{ toJson $labels }}
spec:
  selector:
    matchLabels: { app: {{ $app }} }
  podMetricsEndpoints:
    - port: metrics
{{- end }}
{{- end }}
{{- if .Values.monitoring.alerts }}
{{- if not .Values.monitoring.podMonitor }}{{ fail "monitoring.alerts needs monitoring.podMonitor" }}{{ end }}
{{- /* The operator names a PodMonitor's job NAMESPACE/NAME. The members' alerts are limited to that job. */}}
{{- $job := printf "job=\"%s/%s\"" .Release.Namespace $name }}
{{- /* Commands may also run outside the chart, in jobs without a slash in their names. */}}
{{- $commandJobs := printf "job=~\"%s/%s(-backup)?|[^/]*\"" .Release.Namespace $name }}
{{- $text := .Files.Get "files/alerts.yaml" | replace "job=~\".*quorate.*\"" $job }}
{{- /* The chart knows which pods should exist, also those that have never run. */}}
{{- $text = replace "max by (job) (count by (job, instance) (etcd_network_known_peers))" (toString .Values.members) $text }}
{{- $text = regexReplaceAll "\\b(etcd|nodejs|os|quorate_(key|folder|client|memory))_\\w+" $text (printf "${0}{%s}" $job) }}
{{- $text = regexReplaceAll "\\bquorate_job_\\w+\\{" $text (printf "${0}%s, " $job) }}
{{- $text = regexReplaceAll "\\bquorate_(backup|standby)_\\w+" $text (printf "${0}{%s}" $commandJobs) }}
{{- $spec := fromYaml $text }}
{{- range (first $spec.groups).rules }}
{{- if and $.Values.backup.enabled (eq .alert "QuorateBackupStopped") }}
{{- $up := printf "up{job=\"%s/%s-backup\"}" $.Release.Namespace $name }}
{{- $_ := set . "expr" (printf "%s or absent(%s) or max by (job) (%s) == 0" .expr $up $up) }}
{{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{ toJson $labels }}
spec:
  {{- toYaml $spec | nindent 2 }}
{{- end }}
