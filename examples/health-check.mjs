/** A web server that is listed only while it is healthy. */

import { createServer } from 'node:http'
import { startServer } from 'quorate'
// An application that starts no server imports 'quorate-client' instead.
import { registerService, watchService } from 'quorate/client'

// An in-process server for this example. In your program, use the endpoints of a real one.
const etcd = await startServer()
const { endpoints } = etcd

let isHealthy = true
const web = createServer((_request, response) => response.writeHead(isHealthy ? 200 : 503).end())
await new Promise((resolve) => web.listen(0, '127.0.0.1', resolve))
const { port } = web.address()

const check = `http://127.0.0.1:${port}/`
const service = await registerService({ endpoints, name: 'web', port, check, checkInterval: 50 })

const changes = watchService({ endpoints, name: 'web' })
async function untilListed(count) {
  for (;;) {
    const { value: instances } = await changes.next()
    if (instances.length === count) return
  }
}
await untilListed(1)
console.log('found while it is well')
isHealthy = false
await untilListed(0)
console.log('not found while it is not')
isHealthy = true
await untilListed(1)
console.log('found again')

await changes.return()
await service.close()
web.close()
await etcd.stop()
