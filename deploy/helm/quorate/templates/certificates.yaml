{{- if and .Values.tls.enabled .Values.tls.issuerRef }}
{{- $name := include "quorate.name" . }}
{{- $namespace := .Release.Namespace -}}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-member
  labels: { app: {{ $name }} }
spec:
  secretName: {{ include "quorate.memberSecret" . | quote }}
  issuerRef: {{ toJson .Values.tls.issuerRef }}
  commonName: {{ $name }}-member
  usages: [digital signature, key encipherment, server auth, client auth]
  dnsNames:
    - {{ $name }}
    - {{ $name }}.{{ $namespace }}
    - {{ $name }}.{{ $namespace }}.svc
    - {{ $name }}.{{ $namespace }}.svc.cluster.local
    - '*.{{ $name }}-members.{{ $namespace }}.svc'
    {{- /* Node accepts no wildcard directly below a top-level name. */}}
    {{- range until (int .Values.members) }}
    - {{ $name }}-{{ . }}.{{ $name }}-members
    {{- end }}
    # For kubectl exec and kubectl port-forward.
    - localhost
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-client
  labels: { app: {{ $name }} }
spec:
  secretName: {{ include "quorate.clientSecret" . | quote }}
  issuerRef: {{ toJson .Values.tls.issuerRef }}
  commonName: {{ $name }}-client
  usages: [digital signature, key encipherment, client auth]
{{- end }}
