import { useState } from 'react'
import { useRequest } from '../account/useRequest'
import type { Chat, Server } from '../api/types'
import { useSession } from '../state/context'
import { Button } from '../ui/Button'
import { Field } from '../ui/Field'
import { Form, Submit } from '../ui/Form'
import { ProblemText } from '../ui/ProblemText'
import { t, tRich } from '../words/words'
import { useHomeServer } from './HomeServer'
import { hostOf, keepsList, serverTrust } from './trust'

const focus = (element: HTMLElement | null) => element?.focus()

function Confirmation({ server, takesFocus, busy, onAgree }: { server: Server; takesFocus: boolean; busy: boolean; onAgree: () => void }) {
  return (
    <div className="server-choice server-words" tabIndex={-1} ref={takesFocus ? focus : undefined}>
      <strong>{tRich('Use {host} as this chat’s server?', { host: <bdi>{hostOf(server)}</bdi> })}</strong>
      <p className="hint">{serverTrust(server)} {keepsList()}</p>
      <Button look="primary" aria-disabled={busy} onClick={onAgree}>{t('Use this server')}</Button>
    </div>
  )
}

/** Adds a server to a chat: that of a pasted setup link, or else the one of the user's other chats. */
export function AddServer({ chat, onAdded }: { chat: Chat; onAdded?: () => void }) {
  const session = useSession()
  const [home] = useHomeServer()
  const [link, setLink] = useState('')
  const [checked, setChecked] = useState<Server | null>(null)
  const { problem, busy, run } = useRequest()
  const hasLink = link.trim() !== ''
  const isHomeMissing = home !== null && !chat.members.some(({ device }) => device === home.keeper)
  const server = !hasLink && isHomeMissing ? home : checked
  const changeLink = (text: string) => {
    setLink(text)
    setChecked(null)
  }
  const check = () => run(async () => setChecked(await session.api.checkSetupLink(link)))
  const add = async () => {
    await session.api.addServer(chat.id, link.trim())
    changeLink('')
    onAdded?.()
  }
  return (
    <div className="stack">
      <Form className="stack" isIncomplete={!hasLink} onSubmit={check}>
        <Field label={t('Setup link')} dir="ltr" value={link} onChange={changeLink} autoComplete="off" spellCheck={false} />
        <p className="hint">{tRich('A new server prints one. Otherwise run {command} there. A lost server of the same name is replaced.', { command: <code dir="ltr">demes node setup-link</code> })}</p>
        <Submit look="plain">{t('Continue')}</Submit>
      </Form>
      {server !== null && <Confirmation server={server} takesFocus={hasLink} busy={busy} onAgree={() => void (busy || run(add))} />}
      {busy && <p role="status" className="hint">{t('Checking the server…')}</p>}
      <ProblemText problem={problem} />
    </div>
  )
}
