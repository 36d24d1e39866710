/** Shows a time in a short form, with the full date on hover. Times are Unix milliseconds. */

import type { JSX } from 'preact'
import { now } from '../cluster-state.ts'
import { agoText, clockText, dateText } from '../time-text.ts'

interface TimeProps {
  /** Null if it is not known. */
  readonly time: number | null
}

/** Shows "3 min ago", and keeps it current. */
export function Ago({ time }: TimeProps): JSX.Element {
  return time === null ? <Unknown /> : <Time time={time} text={agoText(time, now.value)} />
}

/** Shows "09:41". */
export function Clock(props: TimeProps & { readonly withSeconds?: boolean }): JSX.Element {
  const { time, withSeconds } = props
  if (time === null) return <Unknown />
  return <Time time={time} text={clockText(time, now.peek(), withSeconds)} />
}

export function Time({
  time,
  text,
}: {
  readonly time: number
  readonly text: string
}): JSX.Element {
  // Formatting a date is slow, and lists have hundreds.
  const addTitle = ({ currentTarget }: { readonly currentTarget: HTMLElement }): void => {
    currentTarget.title = dateText(time)
  }
  return (
    <time dateTime={new Date(time).toISOString()} onPointerEnter={addTitle}>
      {text}
    </time>
  )
}

function Unknown(): JSX.Element {
  return <span class="quiet">–</span>
}
