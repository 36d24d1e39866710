let line = ''
let lineSecond = 0

/** Returns the Date header line, cached for one second. */
export function dateLine(): string {
  const second = Math.floor(Date.now() / 1000)
  if (second !== lineSecond) {
    lineSecond = second
    line = `Date: ${new Date(second * 1000).toUTCString()}\r\n`
  }
  return line
}
