/**
 * Confirms a write of keys or leases. A caller only describes what its dialog shows and the guarded
 * write that goes with it. If that state changes, the dialog shows the new one and asks again.
 */

import { signal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import type { Written } from '../../write-types.ts'
import { sendGuarded, type GuardedWrite } from '../guarded-write.ts'
import { t } from '../texts.ts'
import { showPrompt, type Prompt } from './confirmation.tsx'
import { Problem } from './problem.tsx'
import { TypedName } from './typed-name.tsx'
import { MessageField } from './write-message.tsx'

export interface Offer {
  /** Replaces the subject's title, for example to add a count. */
  readonly title?: string
  readonly body: ComponentChildren
  /** Absent if there is nothing left to do. The body then says why. */
  readonly change?: {
    /** The button's label, which says what will be deleted. */
    readonly action: string
    /** Identifies the state that the dialog shows, as JSON. */
    readonly state: unknown
    readonly write: () => GuardedWrite
    readonly onDone?: (written: Written) => void
  }
}

export interface WriteSubject {
  readonly title: string
  /** Reads the current state. It runs when the dialog opens, and again when the user confirms. */
  readonly load: () => Promise<Offer>
  /** The state that the page showed. The dialog says so if its own differs. */
  readonly state?: unknown
  readonly hasMessage?: boolean
  /** The user must type this name first. */
  readonly typedName?: string
}

export function confirmWrite(subject: WriteSubject): void {
  const { title, load, hasMessage, typedName } = subject
  const message = signal('')
  const typed = signal('')
  const promptOf = ({ body, change, ...offer }: Offer, hasChanged: boolean): Prompt => {
    const heading = { title: offer.title ?? title }
    if (change === undefined) return { ...heading, body }
    const run = async (): Promise<Prompt | undefined> => {
      // A guard cannot see every change, such as a key that is gone from a folder.
      const fresh = await load()
      if (!isSame(fresh.change?.state, change.state)) return promptOf(fresh, true)
      const written = await sendGuarded(change.write(), message.value)
      if (written === undefined) return promptOf(await load(), true)
      change.onDone?.(written)
      return undefined
    }
    return {
      ...heading,
      body: (
        <>
          {hasChanged && (
            <p class="caution" role="alert">
              {t('changedSinceShown')}
            </p>
          )}
          {body}
          {typedName !== undefined && <TypedName name={typedName} typed={typed} />}
          {hasMessage && <MessageField text={message} />}
        </>
      ),
      action: { label: change.action, isReady: () => typed.value === (typedName ?? ''), run },
    }
  }
  load().then(
    (offer) => {
      const isOld = 'state' in subject && !isSame(offer.change?.state, subject.state)
      showPrompt(promptOf(offer, isOld))
    },
    (error: unknown) => showPrompt({ title, body: <Problem error={error} /> }),
  )
}

function isSame(one: unknown, other: unknown): boolean {
  return JSON.stringify(one) === JSON.stringify(other)
}
