/** The fields of live Kubernetes objects that the tests read. */

import type { Container, Manifest } from '../manifests.ts'

export interface Metadata {
  readonly name: string
  readonly namespace: string
  readonly uid: string
  readonly generation: number
  readonly deletionTimestamp?: string
}

export interface LiveProbe {
  readonly httpGet: { readonly path: string; readonly port: string }
  readonly periodSeconds: number
  readonly timeoutSeconds: number
  readonly failureThreshold: number
}

export interface Pod {
  readonly metadata: Metadata
  readonly spec: Pick<Manifest['spec']['template']['spec'], 'volumes'> & {
    readonly containers: readonly [Container & { readonly name: string }]
    readonly subdomain?: string
    readonly restartPolicy: string
    readonly terminationGracePeriodSeconds: number
    readonly securityContext: {
      readonly runAsUser: number
      readonly fsGroup: number
      readonly fsGroupChangePolicy?: string
    }
  }
}

export interface Claim {
  readonly metadata: Metadata
  readonly spec: {
    readonly accessModes: readonly string[]
    readonly resources: { readonly requests: object }
  }
}

export interface Secret {
  readonly metadata: Metadata
  readonly data: Readonly<Record<string, string>>
}

export interface StatefulSet {
  readonly metadata: Metadata
  readonly spec: { readonly replicas: number }
  readonly status: Partial<
    Record<'observedGeneration' | 'replicas' | 'readyReplicas' | 'updatedReplicas', number>
  >
}

export interface Listed<Item> {
  readonly items: readonly Item[]
}
