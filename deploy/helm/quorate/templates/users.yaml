{{- define "quorate.usersScript" -}}
until quorate health; do sleep 2; done
export ETCDCTL_DIAL_TIMEOUT=30s ETCDCTL_COMMAND_TIMEOUT=30s
has() { command quorate "$1" get -- "$2" >/dev/null 2>&1; }
# The first member may add root at the same time, and turn logins on in the middle of a command.
quorate() { command quorate "$@" || command quorate "$@"; }
{{ include "quorate.addUser" . }}

has user root || add root "$ETCDCTL_PASSWORD" || has user root
has role root || quorate role add root || has role root
quorate user grant-role root root
{{- range $role, $permissions := .Values.auth.roles }}
{{- $word := include "quorate.word" $role }}
has role {{ $word }} || quorate role add -- {{ $word }}
{{- range $permissions }}
quorate role grant-permission {{ if hasKey . "prefix" }}--prefix {{ end }}-- {{ $word }} {{ .access }} {{ include "quorate.word" (.key | default .prefix | default "") }}
{{- end }}
{{- end }}
{{- range $index, $user := keys .Values.auth.users | sortAlpha }}
{{- $word := include "quorate.word" $user }}
{{- $settings := get $.Values.auth.users $user }}
{{- if $settings.noPassword }}
has user {{ $word }} || quorate user add --no-password -- {{ $word }}
{{- else }}
has user {{ $word }} || add {{ $word }} "$PASSWORD_{{ $index }}" || add {{ $word }} "$PASSWORD_{{ $index }}"
{{- end }}
{{- range $settings.roles }}
quorate user grant-role -- {{ $word }} {{ include "quorate.word" . }}
{{- end }}
{{- end }}
quorate auth enable
{{- end }}

{{- define "quorate.usersPod" -}}
{{- $name := printf "%s-users" (include "quorate.name" .) -}}
metadata:
  {{- include "quorate.podMetadata" (list . $name false) | nindent 2 }}
spec:
  {{- include "quorate.pod" . | nindent 2 }}
  restartPolicy: Never
  containers:
    - name: users
      {{- include "quorate.container" . | nindent 6 }}
      command: [/bin/sh, -ec]
      # Kubernetes turns $$ into $.
      args:
        - |
          {{- include "quorate.usersScript" . | replace "$" "$$" | nindent 10 }}
      env:
        {{- include "quorate.clientEnv" . | nindent 8 }}
        {{- range $index, $user := keys .Values.auth.users | sortAlpha }}
        {{- if not (get $.Values.auth.users $user).noPassword }}
        - name: PASSWORD_{{ $index }}
          valueFrom:
            secretKeyRef: { name: {{ include "quorate.passwordSecret" $ | quote }}, key: {{ quote $user }} }
        {{- end }}
        {{- end }}
      resources: {{ include "quorate.jobResources" . }}
  {{- if .Values.tls.enabled }}
      volumeMounts:
        - { name: tls, mountPath: /tls, readOnly: true }
  volumes:
    - name: tls
      secret: { secretName: {{ include "quorate.clientSecret" . | quote }} }
  {{- end }}
{{- end }}

{{- if include "quorate.managesUsers" . }}
{{- $name := printf "%s-users" (include "quorate.name" .) }}
{{- $pod := include "quorate.usersPod" . -}}
apiVersion: batch/v1
kind: Job
metadata:
  {{- if include "quorate.runsHooks" . }}
  name: {{ $name }}
  {{- else }}
  # A job cannot be changed, so each version has its own name.
  name: {{ $name }}-{{ sha256sum $pod | trunc 8 }}
  {{- end }}
  labels: { app: {{ $name }} }
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  activeDeadlineSeconds: 900
  ttlSecondsAfterFinished: 86400
  template:
    {{- $pod | nindent 4 }}
{{- end }}
