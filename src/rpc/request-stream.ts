/** The receiving half of a client-streaming or bidirectional call. */
export interface RequestStream<Request> {
  onMessage(listener: (request: Request) => void): void
  /** Runs when the client has finished sending (half-close). */
  onEnd(listener: () => void): void
  pause(): void
  resume(): void
}
