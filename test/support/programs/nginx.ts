/** Starts nginx with TLS in front of a console, with the manual's configuration. */

import assert from 'node:assert'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { blockIn } from '../../docs/pages.ts'
import type { ServerCertificates } from '../certificates.ts'
import { Child } from '../processes/child-process.ts'
import { freePort } from '../processes/free-port.ts'
import type { TestBed } from '../processes/test-bed.ts'
import { until } from '../until.ts'
import { findProgram, programOf } from './programs.ts'

export const NGINX = findProgram('nginx')

const TEMPORARY = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']

/** Returns the URL below which `/ui/` is the member's console. */
export async function startNginx(
  bed: TestBed,
  memberUrl: string,
  { certFile, keyFile, caFile }: ServerCertificates,
): Promise<string> {
  const [folder, port] = [bed.temporaryDirectory(), await freePort()]
  const recipe = blockIn('docs/console.md', 'Access control', 'nginx')
  assert(/\/etcd\/.*http:\/\/127.0.0.1:2379/s.test(recipe), 'the manual has changed')
  // Without a master process, killing nginx leaves no worker behind.
  writeFileSync(
    join(folder, 'nginx.conf'),
    `daemon off;
    master_process off;
    pid nginx.pid;
    events {}
    http {
      access_log off;
      ${TEMPORARY.map((name) => `${name}_temp_path temp;`).join(' ')}
      server {
        listen 127.0.0.1:${port} ssl;
        ssl_certificate ${certFile};
        ssl_certificate_key ${keyFile};
        proxy_ssl_trusted_certificate ${caFile};
        proxy_ssl_verify on;
        proxy_ssl_name localhost;
        ${recipe.replace('http://127.0.0.1:2379', memberUrl)}
      }
    }\n`,
  )
  bed.track(new Child(programOf(NGINX).path, ['-p', folder, '-c', 'nginx.conf', '-e', 'stderr']))
  await until('nginx listens', () => existsSync(join(folder, 'nginx.pid')))
  return `https://127.0.0.1:${port}/etcd`
}
