{{- $policy := .Values.networkPolicy | default dict }}
{{- /* "helm upgrade --reuse-values" from an earlier chart has no such value. */}}
{{- if ne (toString $policy.enabled) "false" }}
{{- $name := include "quorate.name" . }}
{{- $labels := (include "quorate.podMetadata" (list . $name false) | fromYaml).labels }}
{{- /* Policies add up, so the second rule would undo another policy that isolates the members. */}}
{{- $isIsolated := false }}
{{- range (lookup "networking.k8s.io/v1" "NetworkPolicy" .Release.Namespace "").items }}
{{- $selects := and (ne .metadata.name (print $name "-peers")) (has "Ingress" .spec.policyTypes) (not .spec.podSelector.matchExpressions) }}
{{- range $key, $value := .spec.podSelector.matchLabels }}{{ $selects = and $selects (eq (get $labels $key) $value) }}{{ end }}
{{- $isIsolated = or $isIsolated $selects }}
{{- end -}}
# Only members may reach the peer port, which needs no login. Policies add up: if you restrict the
# other ports with a policy of your own, remove the second rule.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-peers
  labels: { app: {{ $name }} }
spec:
  podSelector:
    matchLabels: { app: {{ $name }} }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: { app: {{ $name }} }
      ports:
        - { port: 2380 }
    {{- if not $isIsolated }}
    # The ports 2379 and 2381 begin their ranges, because some network plugins ignore endPort.
    - ports:
        - { port: 1, endPort: 2378 }
        - { port: 2379 }
        - { port: 2381, endPort: 65535 }
        - { protocol: UDP }
    {{- end }}
{{- end }}
