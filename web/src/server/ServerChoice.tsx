import { useId, useState } from 'react'
import type { Chat, Mailbox, Server } from '../api/types'
import { useCan, useSession } from '../state/context'
import { Button } from '../ui/Button'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { ProblemText } from '../ui/ProblemText'
import { t, tRich } from '../words/words'
import { hostOf, keepsList, serverTrust } from './trust'
import { useAnswer } from './useAnswer'

/** Starts or stops the use of a server, in the mailbox settings. */
export function ServerChoice({ chat, server, onChange }: { chat: Chat; server: Server; onChange: (mailbox: Mailbox) => void }) {
  const id = useId()
  const session = useSession()
  const [asking, setAsking] = useState(false)
  const { problem, busy, isChecking, send, answer } = useAnswer(chat, server, onChange)
  const canStop = useCan('connections') // a browser would cut itself off
  return (
    <div className="server-choice server-words" role="group" aria-labelledby={id}>
      <strong id={id}>{tRich('Server at {host}', { host: <bdi>{hostOf(server)}</bdi> })}</strong>
      <p id={`${id}-trust`} className="hint">{!server.in_use && serverTrust(server)} {keepsList()}</p>
      {!server.in_use && <p className="hint">{t('Messages then wait there for members who are offline. It replaces any public servers in this chat. Your setting for public servers stays as it is.')}</p>}
      {server.in_use
        ? canStop && <Button aria-haspopup="dialog" onClick={() => setAsking(true)}>{t('Stop using this server')}</Button>
        : <Button aria-disabled={busy} aria-describedby={`${id}-trust`} onClick={() => answer('on')}>{t('Use this server')}</Button>}
      {isChecking && <p role="status" className="hint">{t('Checking the server…')}</p>}
      <ProblemText problem={problem} />
      <ConfirmDialog
        open={asking} title={t('Stop using this server?')} description={t('Without another mailbox, this cuts off members who use a browser. The computer stays in the chat until you remove it.')}
        action={t('Stop using this server')} onConfirm={() => session.attempt(send('off'))} onClose={() => setAsking(false)}
      />
    </div>
  )
}
