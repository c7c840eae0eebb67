/** Lets an admin give a group's only vote to a member that stays on. */
import { useState } from 'react'
import type { Chat, Member } from '../api/types'
import { focusField } from '../chat/focusField'
import { useSession } from '../state/context'
import { isPhoneChat } from '../state/host'
import { isGroup } from '../state/partner'
import { readers } from '../state/people'
import { canManage } from '../state/rights'
import { displayName } from '../text/namesakes'
import { Avatar } from '../ui/Avatar'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { Fold } from '../ui/Fold'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'

interface SteadyHostProps {
  chat: Chat
  names: Map<string, string>
}

const COMMANDS = 'demes run --profile door --name Door --no-browser\ndemes join --profile door "LINK"'

const canStayOn = ({ browser, blocked, revoked, leaving }: Member) => browser !== true && blocked !== true && revoked !== true && leaving !== true

function SteadyHostDialog({ chat, names, open, onClose }: SteadyHostProps & { open: boolean; onClose: () => void }) {
  const session = useSession()
  const candidates = readers(chat).filter((member) => canStayOn(member) && member.device !== chat.steady_host?.device)
  const choose = async (device: string) => {
    if (!(await session.attempt(session.api.setSteadyHost(chat.id, device)))) return
    onClose()
    session.toast(t('Done. Send new invite links: earlier ones still wait for a phone.'))
  }
  return (
    <Dialog
      open={open} onClose={onClose} last=".composer-field" title={t('Always-on member')}
      description={t('A member on a computer that stays on lets guests in and completes removals, while all phones are closed.')}
    >
      <div className="stack-small">
        <p><strong>{t('That member, and whoever controls its computer, can read this group.')}</strong></p>
        <p className="hint">{t('Give it an account of its own, and invite it to this group alone. The server’s computer can run it:')}</p>
        <pre className="steady-commands" dir="ltr"><code>{COMMANDS}</code></pre>
        {candidates.length === 0 && <p className="hint">{t('It appears here once it has joined.')}</p>}
        <ul className="people-list">
          {candidates.map((member) => {
            const name = names.get(member.device) ?? ''
            return (
              <li key={member.device}>
                <button type="button" className="member row-button" onClick={() => void choose(member.device)}>
                  <Avatar account={member.account} name={name} /><span className="member-name">{t('Choose {name}', { name })}</span>
                </button>
              </li>
            )
          })}
        </ul>
      </div>
    </Dialog>
  )
}

/** Suggests such a member after guests have waited. */
export function SteadyHostHint(props: SteadyHostProps) {
  const [state, setState] = useState<'shown' | 'choosing' | 'declined'>('shown')
  const decline = () => {
    setState('declined')
    focusField()
  }
  if (state === 'declined') return null
  return (
    <section className="banner banner-keeper" aria-label={t('Always-on member')}>
      <Icon name="people" />
      <div className="waiting-words">
        <p>{t('Guests have had to wait for one phone. A member that is always on lets them in at once.')}</p>
        <Button look="quiet" aria-haspopup="dialog" onClick={() => setState('choosing')}>{t('Choose a member…')}</Button>
        <Button look="quiet" onClick={decline}>{t('Not now')}</Button>
      </div>
      <SteadyHostDialog {...props} open={state === 'choosing'} onClose={() => setState('shown')} />
    </section>
  )
}

function stateOf({ chat, names }: SteadyHostProps): string {
  const voter = chat.members.find(({ council }) => council)
  const steady = chat.steady_host
  if (steady === undefined) return t('A member on a computer that stays on lets guests in and completes removals, while all phones are closed.')
  const name = displayName(names, steady)
  if (voter === undefined || voter.device === steady.device) return t('{name} lets guests in and completes removals. Whoever controls its computer can read this group.', { name })
  return t('{name} takes over when it is next online together with {other}.', { name, other: displayName(names, voter) })
}

/** The row of a chat's panel that names such a member, or offers one to an admin. */
export function SteadyHostRow(props: SteadyHostProps) {
  const { chat, names } = props
  const [choosing, setChoosing] = useState(false)
  const steady = chat.steady_host
  const mayChoose = canManage(chat, chat.me) && chat.members.filter(({ council }) => council).length === 1
  const isOffered = mayChoose && isGroup(chat) && isPhoneChat(chat)
  if (steady === undefined && !isOffered) return null
  return (
    <Fold icon="people" title={t('Always-on member')} hint={steady === undefined ? t('Off') : displayName(names, steady)}>
      <div className="details-part">
        <p className="hint">{stateOf(props)}</p>
        {mayChoose && <Button aria-haspopup="dialog" onClick={() => setChoosing(true)}>{t('Choose a member…')}</Button>}
      </div>
      <SteadyHostDialog {...props} open={choosing} onClose={() => setChoosing(false)} />
    </Fold>
  )
}
