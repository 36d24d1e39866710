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
{{- /* The operator names a PodMonitor's job NAMESPACE/NAME. Each alert is limited to that job. */}}
{{- $job := printf "job=\"%s/%s\"" .Release.Namespace $name }}
{{- $rules := .Files.Get "files/alerts.yaml" | replace "job=~\".*quorate.*\"" $job }}
{{- $rules = regexReplaceAll "\\b(etcd|nodejs|os)_\\w+" $rules (printf "${0}{%s}" $job) }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{ toJson $labels }}
spec:
  {{- fromYaml $rules | toYaml | nindent 2 }}
{{- end }}
