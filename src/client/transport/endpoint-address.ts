/** Reads endpoints, which are written as `host:port` or as a URL. */

const DEFAULT_PORT = 2379
const HOST_ALONE = /^(?:[^:/[]+|\[[^\]]*\])(?=\/|$)/

/** An endpoint's URL, and the path of its Unix socket if it does not use TCP. */
export interface EndpointAddress {
  readonly url: string
  readonly socketPath?: string
  /** The host to connect to, if the URL cannot name it. */
  readonly host?: string
}

/** Takes etcdctl's forms, among them `:2379`, `unix:file` and `http://[fe80::1%25eth0]:2379`. */
export function placeOf(endpoint: string, isSecure: boolean): EndpointAddress {
  const [, secure, socketPath] = /^unix(s?):(?:\/\/)?(?!\d+$)(.+)$/.exec(endpoint) ?? []
  if (socketPath !== undefined) return { url: `http${secure}://localhost`, socketPath }
  const [, given, rest = ''] = /^(?:(https?):\/\/)?(.*)$/is.exec(endpoint) ?? []
  const scheme = given?.toLowerCase() ?? (isSecure ? 'https' : 'http')
  const address = (given ? rest : rest.replace(HOST_ALONE, `$&:${DEFAULT_PORT}`)).replace(
    /^(?=:\d)/,
    'localhost',
  )
  // Node's URLs cannot hold an IPv6 address with its interface.
  const [, ip, zone, port] = /^\[(.+?)%(?:25)?(.+?)\](.*)/.exec(address) ?? []
  if (ip === undefined) return { url: `${scheme}://${address}` }
  return { url: `${scheme}://[${ip}]${port}`, host: `${ip}%${zone}` }
}
