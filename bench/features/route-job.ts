/** Jobs that make one HTTP request, or ask one DNS question. */

import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { request, type IncomingMessage } from 'node:http'
import { occurrences } from './job.ts'
import type { Expected, Job, Reach, Site } from './job.ts'

/** A function gets the values that earlier steps have left. */
type Body = object | ((variables: Site['variables']) => object)

/** The JSON API takes these fields in base64. */
const BYTES_FIELDS = new Set(['key', 'range_end', 'value', 'prefix', 'text', 'labels'])
/** The responses of these routes do not end by themselves. */
const ENDLESS = /\/(watch|observe)$/

export function get(path: string, reach: Reach, expected: Expected): Job {
  const run = async (site: Site) => ({ result: await fetchText(site, path) })
  return { name: `GET ${path}`, reach, expected, run }
}

/** The route is the first word of `title`. Later steps find the response in the variable LAST. */
export function post(title: string, body: Body, reach: Reach, expected: Expected): Job {
  const path = title.split(' ')[0]!
  const stopsAt = ENDLESS.test(path) && typeof expected === 'object' ? expected : undefined
  const run = async (site: Site) => {
    const fields: unknown = typeof body === 'function' ? body(site.variables) : body
    site.variables['LAST'] = await fetchText(site, path, jsonOf(fields), stopsAt)
    return { result: site.variables['LAST'] }
  }
  return { name: `POST ${title}`, reach, expected, run }
}

/** The resolver repeats a question over TCP if the answer is too long for UDP. */
export function dns(type: 'A' | 'SRV', name: string, reach: Reach, expected: number): Job {
  const run = async ({ dnsPort }: Site) => {
    const resolver = new Resolver()
    resolver.setServers([`127.0.0.1:${dnsPort}`])
    const domain = `${name}.skydns.local`
    const records = await (type === 'A' ? resolver.resolve4(domain) : resolver.resolveSrv(domain))
    return { result: records.length }
  }
  return { name: `DNS ${type} ${name}`, reach, expected, run }
}

/** Bytes are passed as text, or as a Buffer in a field of another name. */
function jsonOf(fields: unknown): string {
  return JSON.stringify(fields, function (this: Record<string, unknown>, name, value: unknown) {
    const given = this[name]
    const isBytes = Buffer.isBuffer(given) || (typeof given === 'string' && BYTES_FIELDS.has(name))
    return isBytes ? Buffer.from(given as string).toString('base64') : value
  })
}

async function fetchText(
  { endpoint, variables }: Site,
  path: string,
  body?: string,
  [mark, times]: readonly [string, number] = ['', Infinity],
): Promise<string> {
  const method = body === undefined ? 'GET' : 'POST'
  const headers = variables['TOKEN'] ? { authorization: variables['TOKEN'] } : {}
  const sent = request(`http://${endpoint}${path}`, { method, headers }).end(body)
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  let text = ''
  let tail = ''
  let count = 0
  for await (const piece of response.setEncoding('latin1')) {
    text += piece
    if (mark === '') continue
    count += occurrences(tail + piece, mark)
    tail = (tail + piece).slice(1 - mark.length)
    if (count >= times) break
  }
  if (response.statusCode === 200) return text
  throw new Error(`status ${response.statusCode}: ${text.slice(0, 300)}`)
}
