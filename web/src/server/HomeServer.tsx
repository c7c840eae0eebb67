/** The question and the switches about the server of the user's new chats. */
import { useEffect, useId, useState } from 'react'
import type { HomeServer } from '../api/types'
import { useSession } from '../state/context'
import { homeQuestion, loadHomeServer, skipsHomeServer } from '../state/homeServer'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { t, tRich } from '../words/words'
import { homeServerTrust, hostOf, keepsList } from './trust'

export function HomeServerQuestion() {
  const question = homeQuestion.useValue()
  if (question === null) return null
  const { server, answer } = question
  return (
    <Dialog
      open title={t('Use {host} for the chats you start?', { host: hostOf(server) })} onClose={() => answer('cancel')}
      description={t('They then have large files and notifications, and show who is online.')}
    >
      <p className="hint">{homeServerTrust(server)} {keepsList()}</p>
      <p className="hint">{t('Without it, a chat with people from “{title}” still uses that chat’s mailbox for texts and small files.', { title: server.title })}</p>
      <div className="dialog-actions">
        <Button onClick={() => answer('not now')}>{t('Not for this chat')}</Button>
        <Button look="primary" onClick={() => answer('always')}>{t('Use this server')}</Button>
      </div>
    </Dialog>
  )
}

export function useHomeServer() {
  const session = useSession()
  const [server, setServer] = useState<HomeServer | null>(null)
  useEffect(() => session.inBackground(loadHomeServer(session).then(setServer)), [session])
  return [server, setServer] as const
}

/** Lets somebody who has agreed start one chat without the server. */
export function UseHomeServerOnce() {
  const [server] = useHomeServer()
  const skips = skipsHomeServer.useValue()
  useEffect(() => () => skipsHomeServer.set(false), [])
  if (server?.use !== true) return null
  return (
    <label className="check server-words">
      <input type="checkbox" checked={!skips} onChange={(event) => skipsHomeServer.set(!event.target.checked)} />
      <span>{tRich('Use {host} for this chat', { host: <bdi>{hostOf(server)}</bdi> })}</span>
    </label>
  )
}

/** The same choice for all new chats, among the user's settings. */
export function HomeServerSwitch() {
  const id = useId()
  const session = useSession()
  const [server, setServer] = useHomeServer()
  if (server === null) return null
  const change = (use: boolean) => session.attempt(session.api.answerHomeServer(server.chat, use).then(() => setServer({ ...server, use })))
  return (
    <div className="server-words">
      <label className="check">
        <input type="checkbox" checked={server.use === true} aria-describedby={id} onChange={(event) => void change(event.target.checked)} />
        <span>{tRich('Use {host} for the chats I start', { host: <bdi>{hostOf(server)}</bdi> })}</span>
      </label>
      <p id={id} className="hint">{homeServerTrust(server)}</p>
    </div>
  )
}
