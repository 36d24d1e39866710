/** Values that turn on most of the chart. */

/** The shell, the kubelet and YAML would each change some of these characters. */
export const ODD_PREFIX = `-/it's $$ $(ETCDCTL_USER) "a": #b/`
export const PASSWORDS = { root: '-r00t: $HOME', app: `two words'"` }
export const EVERYTHING = {
  settings: { ETCD_BCRYPT_COST: 4 },
  tls: { enabled: true, issuerRef: { name: 'our-ca', kind: 'ClusterIssuer' } },
  auth: {
    enabled: true,
    passwordSecret: 'passwords',
    roles: {
      config: [
        { access: 'readwrite', prefix: ODD_PREFIX },
        { access: 'read', key: '/version' },
      ],
    },
    users: { app: { roles: ['config'] }, agent: { noPassword: true } },
  },
  backup: { enabled: true },
  monitoring: { podMonitor: true, alerts: true, labels: { release: 'prometheus' } },
}
