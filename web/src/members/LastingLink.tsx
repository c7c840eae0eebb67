import { useCallback, useEffect, useState } from 'react'
import { QrButton } from '../account/QrButton'
import { useRequest } from '../account/useRequest'
import { problemOf } from '../api/request'
import type { Chat, Invite } from '../api/types'
import { Question } from '../mailbox/Question'
import { useSession } from '../state/context'
import { isGroup } from '../state/partner'
import { canManage } from '../state/rights'
import { formatDate } from '../text/time'
import { Button } from '../ui/Button'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { CopyButton } from '../ui/Copy'
import { Fold } from '../ui/Fold'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'
import { useInviteStart } from './useInviteStart'

const describe = (approval: boolean) => (approval ? t('An admin approves each guest') : t('Anyone with the link can join, without earlier messages.'))

function ApprovalChoice({ isOn, onChange }: { isOn: boolean; onChange: (isOn: boolean) => void }) {
  return (
    <div>
      <label className="check">
        <input type="checkbox" checked={isOn} onChange={(event) => onChange(event.target.checked)} />
        <span>{describe(true)}</span>
      </label>
      {!isOn && <p className="hint">{describe(false)}</p>}
    </div>
  )
}

function LinkPanel({ chat }: { chat: Chat }) {
  const session = useSession()
  /** null: the group has none. */
  const [link, setLink] = useState<Invite | null>()
  const [approval, setApproval] = useState(true)
  const [isResetting, setResetting] = useState(false)
  const { problem, busy, run } = useRequest()
  const load = useCallback(async () => {
    try {
      setLink(await session.api.lastingLink(chat.id))
    } catch (error) {
      if (problemOf(error).code !== 'unknown-invite') throw error
      setLink(null)
    }
  }, [session, chat.id])
  useEffect(() => void run(load), [run, load, chat.head.index]) // another admin may reset it
  const make = (reset: boolean) => session.attempt(session.api.inviteLasting(chat.id, approval, reset).then(setLink))
  const creation = useInviteStart(chat, () => make(false))
  const waiting = chat.knocks?.filter((knock) => knock.by_link === true).length ?? 0
  if (creation.isAsking) return <Question takesFocus onAnswer={(yes) => void creation.answered(yes)} />

  const resetButton = <Button onClick={() => setResetting(true)}>{t('Reset link')}</Button>
  return (
    <div className="invite" aria-busy={busy}>
      {link === null && <ApprovalChoice isOn={approval} onChange={setApproval} />}
      {link === null && <div className="invite-buttons"><Button icon="link" disabled={creation.isPreparing} onClick={() => void creation.begin()}>{t('Create lasting link')}</Button></div>}
      {link !== null && link !== undefined && (
        <>
          <input className="input invite-address" aria-label={t('Lasting link for a poster')} dir="ltr" readOnly value={link.link} onFocus={(event) => event.target.select()} />
          <p className="hint">{describe(link.approval === true)} · {t('until {date}', { date: formatDate(link.expires_at) })}</p>
          <div className="invite-buttons">
            <CopyButton text={link.link} label={t('Copy link only')} />
            <QrButton text={link.link} title={t('Lasting link for a poster')} description={describe(link.approval === true)} fileName="demes-poster" />
            {resetButton}
          </div>
        </>
      )}
      <ProblemText problem={problem} />
      {link === undefined && problem !== null && <div className="invite-buttons">{resetButton}</div>}
      <ConfirmDialog open={isResetting} title={t('Reset link')} description={t('The old link stops working, also on posters.')} action={t('Reset link')} onConfirm={() => make(true)} onClose={() => setResetting(false)}>
        {waiting > 0 && <p><strong>{t('{n} people who wait are refused, and told that the link has ended.', { n: waiting })}</strong></p>}
        <ApprovalChoice isOn={approval} onChange={setApproval} />
      </ConfirmDialog>
    </div>
  )
}

/** Shows an admin the group's one lasting link, and makes or resets it. */
export function LastingLink({ chat }: { chat: Chat }) {
  return isGroup(chat) && canManage(chat, chat.me) && <Fold title={t('Lasting link for a poster')}><LinkPanel key={chat.id} chat={chat} /></Fold>
}
