{{- if and .Release.IsUpgrade (not .Values.maintenance) (gt (int .Values.members) 1) (dig "enabled" true (.Values.upgradeCheck | default dict)) }}
{{- $members := include "quorate.name" . }}
{{- $name := printf "%s-upgrade" $members -}}
# Kubernetes restarts the pods from the last to the first, and waits only for those it has restarted.
# So every pod but the last has to be ready. If none is, there is no majority to lose.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  labels: { app: {{ $name }} }
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  # The retries take about three minutes, and Helm waits for five.
  backoffLimit: 4
  template:
    metadata:
      {{- include "quorate.podMetadata" (list . $name false) | nindent 6 }}
    spec:
      {{- include "quorate.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: upgrade-check
          {{- include "quorate.container" . | nindent 10 }}
          # "quorate health" would also fail on a full store, which an upgrade may have to enlarge.
          command: [node, --input-type=module, --eval]
          args:
            - |
              const urls = process.argv.slice(1)
              const probe = (url) => fetch(url, { signal: AbortSignal.timeout(15000) })
              const ready = await Promise.all(urls.map((url) => probe(url).then(({ ok }) => ok, () => false)))
              const down = urls.slice(0, -1).filter((_, i) => !ready[i]).map((url) => url.split(/[/.]/)[2])
              if (!ready.includes(true)) {
                console.log('no member is ready or reachable, so the upgrade goes ahead')
              } else if (down.length > 0) {
                console.log(`not ready: ${down.join(', ')}; a restart of another member could take the majority`)
                console.log('bring it back, or upgrade with --set upgradeCheck.enabled=false')
                process.exit(1)
              }
            {{- range until (int .Values.members) }}
            - http://{{ $members }}-{{ . }}.{{ $members }}-members:2381/readyz?exclude=standby
            {{- end }}
          resources:
            requests: { cpu: 100m, memory: 128Mi }
{{- end }}
