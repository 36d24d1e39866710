# Generated from deploy/helm/quorate by "npm run generate:deploy".
#
# Three members with a volume each. Clients in the same namespace use http://quorate:2379.
# Build the image from deploy/docker/Dockerfile, push it to your registry, and name it below.
#
#   kubectl apply -f deploy/kubernetes/quorate.yaml
---
# Only members may reach the peer port, which needs no login. Policies add up: if you restrict the
# other ports with a policy of your own, remove the second rule.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: quorate-peers
  labels: { app: quorate }
spec:
  podSelector:
    matchLabels: { app: quorate }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: { app: quorate }
      ports:
        - { port: 2380 }
    # The ports 2379 and 2381 begin their ranges, because some network plugins ignore endPort.
    - ports:
        - { port: 1, endPort: 2378 }
        - { port: 2379 }
        - { port: 2381, endPort: 65535 }
        - { protocol: UDP }
---
# A drain evicts one member at a time, so a majority keeps running.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quorate
  labels: { app: quorate }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: quorate }
---
apiVersion: v1
kind: Service
metadata:
  name: quorate
  labels: { app: quorate }
spec:
  selector: { app: quorate }
  ports:
    - { name: client, port: 2379 }
---
# Gives each member a DNS name, by which the others find it before it is ready.
apiVersion: v1
kind: Service
metadata:
  name: quorate-members
  labels: { app: quorate }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: quorate }
  ports:
    - { name: client, port: 2379 }
    - { name: peer, port: 2380 }
    - { name: metrics, port: 2381 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quorate
  labels: { app: quorate }
spec:
  serviceName: quorate-members
  replicas: 3
  # Members start together, because none is ready until they have elected a leader.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: quorate }
  template:
    metadata:
      labels:
        app: quorate
      annotations:
        prometheus.io/port: "2381"
        prometheus.io/scrape: "true"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        # Otherwise every mount would open the data directory to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      terminationGracePeriodSeconds: 10
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: quorate }
      containers:
        - name: quorate
          image: quorate:0.12.0
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
            - { name: metrics, containerPort: 2381 }
          env:
            - name: ETCD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: { fieldPath: metadata.namespace }
            - name: ETCD_DATA_DIR
              value: /data/quorate
            - name: ETCD_LISTEN_CLIENT_URLS
              value: http://0.0.0.0:2379
            - name: ETCD_LISTEN_PEER_URLS
              value: http://0.0.0.0:2380
            - name: ETCD_LISTEN_METRICS_URLS
              value: http://0.0.0.0:2381
            - name: ETCD_ADVERTISE_CLIENT_URLS
              value: http://$(ETCD_NAME).quorate-members.$(POD_NAMESPACE).svc:2379
            - name: ETCD_INITIAL_ADVERTISE_PEER_URLS
              value: http://$(ETCD_NAME).quorate-members:2380
            - name: ETCD_INITIAL_CLUSTER
              value: quorate-0=http://quorate-0.quorate-members:2380,quorate-1=http://quorate-1.quorate-members:2380,quorate-2=http://quorate-2.quorate-members:2380
            # The peer URLs are the same in every namespace, so the token has to tell clusters apart.
            # Only a new cluster derives its ID from it.
            - name: ETCD_INITIAL_CLUSTER_TOKEN
              value: $(POD_NAMESPACE)/quorate
            # A pod that has lost its volume replaces its member by itself.
            - name: ETCD_REJOIN_AFTER_LOSS
              value: 'true'
            - { name: ETCD_MEMORY_BUDGET, value: "536870912" }
            - name: ETCD_AUTO_COMPACTION_MODE
              value: "space"
          # Allows five minutes for the start before the liveness probe takes over.
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 5
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # The response waits for the leader, hence the long timeout.
          readinessProbe:
            # A standby has to stay in the service when its source is gone. The check is always
            # excluded, because "quorate standby" can feed a cluster without standby.of.
            # state_disk is excluded because equally slow disks would take all members out.
            # peers holds up a rollout or a drain until a new pod has reached all the others.
            httpGet: { path: '/readyz?exclude=standby&exclude=state_disk&include=peers', port: metrics }
            periodSeconds: 5
            timeoutSeconds: 5
          # A member reads its memory limit only when it starts.
          resizePolicy:
            - { resourceName: memory, restartPolicy: RestartContainer }
          resources:
            requests:
              cpu: 500m
              memory: 512Mi
          volumeMounts:
            - { name: data, mountPath: /data }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
