/**
 * Refuses the HTTP requests of a connection that has many in flight and may not grow, whatever
 * their route.
 */

import { sendReply, type HttpHandler } from '../rpc/http-exchange.ts'
import { BUSY } from '../rpc/memory-errors.ts'
import { errorReply } from './gateway-errors.ts'

export function withAdmission(handler: HttpHandler): HttpHandler {
  return (request, body, response) => {
    const { account } = request
    if (account === undefined || account.mayCall('calls')) handler(request, body, response)
    else sendReply(response, errorReply(BUSY))
  }
}
