{{- if and (include "quorate.runsHooks" .) (not .Values.maintenance) (dig "enabled" true (.Values.upgradeCheck | default dict)) }}
{{- include "quorate.refuseChanges" . }}
{{- $members := include "quorate.name" . }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $members | dig "spec" "replicas" 1 }}
{{- if gt (max .Values.members $running) 1 }}
{{- $name := printf "%s-upgrade" $members -}}
# Kubernetes restarts the pods from the last to the first, and waits only for those it has restarted.
# So every pod but the last has to be ready. If none is, there is no majority to lose.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  labels: { app: {{ $name }} }
  annotations:
    # A rollback runs the hook of the revision that it returns to, so an installation has one too.
    helm.sh/hook: pre-upgrade,pre-rollback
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
              const pods = urls.map((url) => url.split(/[/.]/)[2])
              const refuse = (problem, advice) => {
                console.log(`${problem}\n${advice}, or upgrade with --set upgradeCheck.enabled=false, or roll back with --no-hooks`)
                process.exit(1)
              }
              if (!ready.includes(true)) {
                console.log('no member is ready or reachable, so the change goes ahead')
                process.exit()
              }
              const down = pods.slice(0, -1).filter((_, i) => !ready[i])
              if (down.length > 0) {
                refuse(`not ready: ${down.join(', ')}; a restart of another member could take the majority`, 'bring it back')
              }
              const metrics = await (await probe(new URL('/metrics', urls[ready.indexOf(true)]))).text()
              const names = [...metrics.matchAll(/^quorate_member_connected.*name="(.*?)"/gm)].map(([, name]) => name)
              const dropped = names.filter((name) => /^{{ $members }}-\d+$/.test(name) && !pods.includes(name))
              if (dropped.length > 0) {
                refuse(`still in the cluster: ${dropped.join(', ')}`, 'run "quorate member remove" first')
              }
              {{- if and .Release.IsUpgrade (gt (int .Values.members) (int $running)) }}
              if (names.length > 0 && names.length < pods.length) {
                refuse(`not in the cluster: ${pods.at(-1)}`, 'run "quorate member add" first')
              }
              {{- end }}
            {{- range until (int .Values.members) }}
            - http://{{ $members }}-{{ . }}.{{ $members }}-members:2381/readyz?exclude=standby
            {{- end }}
          resources: {{ include "quorate.jobResources" . }}
{{- end }}
{{- end }}
