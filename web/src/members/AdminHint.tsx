import { useState } from 'react'
import type { Chat, Member } from '../api/types'
import { focusField } from '../chat/focusField'
import { useSession } from '../state/context'
import { people } from '../state/people'
import { displayName } from '../text/namesakes'
import { Avatar } from '../ui/Avatar'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'

const isCandidate = ({ blocked, revoked, leaving }: Member) => blocked !== true && revoked !== true && leaving !== true

/** Asks a group's only admin to name a second. The node remembers either answer. */
export function AdminHint({ chat, names }: { chat: Chat; names: Map<string, string> }) {
  const session = useSession()
  const [choosing, setChoosing] = useState(false)
  const candidates = people(chat, chat.me).filter(({ you, devices }) => !you && devices.some(isCandidate))
  const promote = async (account: string, name: string) => {
    setChoosing(false)
    if (!(await session.attempt(session.api.setRole(chat.id, account, 'admin')))) return
    session.toast(t('{name} will be an admin', { name }))
    focusField()
  }
  const decline = async () => {
    if (await session.attempt(session.api.setDesk(chat.id, { admin_asked: true }))) focusField()
  }
  return (
    <section className="banner banner-keeper" aria-label={t('A second admin')}>
      <Icon name="people" />
      <div className="waiting-words">
        <p>{t('You are this group’s only admin. Without you, nobody could remove a member.')}</p>
        <Button look="quiet" aria-haspopup="dialog" onClick={() => setChoosing(true)}>{t('Choose a second admin…')}</Button>
        <Button look="quiet" onClick={() => void decline()}>{t('No, thanks')}</Button>
      </div>
      <Dialog
        open={choosing} onClose={() => setChoosing(false)} title={t('A second admin')}
        description={t('Admins can change the chat’s name and settings, delete messages and remove members.')}
      >
        <ul className="people-list">
          {candidates.map(({ account, primary }) => {
            const name = displayName(names, primary)
            return (
              <li key={account}>
                <button type="button" className="member row-button" onClick={() => void promote(account, name)}>
                  <Avatar account={account} name={name} /><span className="member-name">{t('Make {name} an admin', { name })}</span>
                </button>
              </li>
            )
          })}
        </ul>
      </Dialog>
    </section>
  )
}
