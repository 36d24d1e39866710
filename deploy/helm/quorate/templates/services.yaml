{{- $name := include "quorate.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: { app: {{ $name }} }
spec:
  selector: { app: {{ $name }} }
  ports:
    - { name: client, port: 2379 }
---
# Gives each member a DNS name, by which the others find it before it is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-members
  labels: { app: {{ $name }} }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: {{ $name }} }
  ports:
    - { name: client, port: 2379 }
    - { name: peer, port: 2380 }
    - { name: metrics, port: 2381 }
