/** The command palette: one field that finds pages, actions, members and keys. */

import { signal, useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { member } from '../cluster-state.ts'
import { currentCommands, useCommands, type Command } from '../commands.ts'
import { consoleOf } from '../ui/console-link.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Problem } from '../ui/problem.tsx'
import { useFoundKeys } from './found-keys.ts'
import { t } from './texts.ts'

const IS_APPLE = /Mac|iPhone|iPad/.test(navigator.userAgent)

const isOpen = signal(false)

/** The button that opens the palette, and the palette while it is open. */
export function Palette(): JSX.Element {
  useCommands(() => [{ title: '', shortcut: '?', run: () => (isOpen.value = true) }])
  useEffect(() => {
    const toggle = (event: KeyboardEvent): void => {
      if (event.key !== 'k' || !(IS_APPLE ? event.metaKey : event.ctrlKey)) return
      event.preventDefault()
      isOpen.value = document.querySelector('dialog[open]') === null
    }
    addEventListener('keydown', toggle, true)
    return () => {
      removeEventListener('keydown', toggle, true)
      isOpen.value = false
    }
  }, [])
  return (
    <>
      <button type="button" class="palette-button" onClick={() => (isOpen.value = true)}>
        {t('find')} <kbd aria-hidden="true">{IS_APPLE ? '⌘ K' : 'Ctrl K'}</kbd>
      </button>
      {isOpen.value && <Search />}
    </>
  )
}

function Search(): JSX.Element {
  const query = useSignal('')
  const position = useSignal(0)
  const text = query.value.trim()
  const keys = useFoundKeys(text)
  const known = matching([...currentCommands(), ...memberCommands()], text)
  const commands = [...known, ...keys.commands]
  const active = Math.min(position.value, commands.length - 1)
  useEffect(() => {
    document.getElementById(`command-${active}`)?.scrollIntoView({ block: 'nearest' })
  }, [active])
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key]
    // An input method uses Enter and the arrow keys to pick a word.
    if (event.isComposing || (step === undefined && event.key !== 'Enter')) return
    event.preventDefault()
    if (step === undefined) run(commands[active])
    else position.value = (active + step + commands.length) % commands.length
  }
  return (
    <Dialog label={t('find')} class="palette" onClose={() => (isOpen.value = false)}>
      <input
        role="combobox"
        aria-label={t('findHelp')}
        aria-expanded="true"
        aria-controls="commands"
        aria-activedescendant={`command-${active}`}
        placeholder={t('findHelp')}
        spellcheck={false}
        autocomplete="off"
        onInput={(event) => {
          query.value = event.currentTarget.value
          position.value = 0
        }}
        onKeyDown={onKeyDown}
      />
      <ul id="commands" role="listbox" aria-label={t('find')} aria-busy={keys.isSearching}>
        {commands.map((command, i) => (
          <li
            key={`${command.title} ${command.hint}`}
            id={`command-${i}`}
            role="option"
            aria-selected={i === active}
            onPointerMove={() => (position.value = i)}
            onClick={() => run(command)}
          >
            <Row command={command} />
          </li>
        ))}
      </ul>
      <Problem error={keys.error} />
    </Dialog>
  )
}

function Row({ command }: { readonly command: Command }): JSX.Element {
  return (
    <>
      <span>{command.title}</span>
      <span class="quiet">{command.hint}</span>
      {command.shortcut?.split(' ').map((key, i) => (
        <kbd key={i}>{key}</kbd>
      ))}
    </>
  )
}

function run(command: Command | undefined): void {
  isOpen.value = false
  // The dialog gives the focus back when it closes, and the command may move it on.
  setTimeout(() => command?.run())
}

/**
 * Keeps the commands that contain every word, with those first whose title starts with the text.
 */
function matching(commands: readonly Command[], text: string): Command[] {
  const wanted = text.toLowerCase()
  const rank = ({ title }: Command): number => (title.toLowerCase().startsWith(wanted) ? 0 : 1)
  return commands
    .filter(({ title, hint = '' }) => {
      const all = `${title} ${hint}`.toLowerCase()
      return title !== '' && wanted.split(/\s+/).every((word) => all.includes(word))
    })
    .toSorted((a, b) => rank(a) - rank(b))
}

function memberCommands(): Command[] {
  const { members = [], memberId, leader } = member.value ?? {}
  return members.flatMap((one) => {
    const url = consoleOf(one)
    if (one.id === memberId || url === undefined) return []
    const hint = `${t(one.id === leader ? 'openLeader' : 'openMember')} · ${new URL(url).host}`
    return { title: one.name, hint, run: () => location.assign(url) }
  })
}
