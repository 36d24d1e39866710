{{- if and .Values.disruptionBudget.enabled (ge (int .Values.members) 3) }}
{{- $name := include "quorate.name" . -}}
# A drain evicts one member at a time, so a majority keeps running.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: { app: {{ $name }} }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: {{ $name }} }
{{- end }}
