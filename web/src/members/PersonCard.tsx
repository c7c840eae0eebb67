/** The card of a person: who they are, and all that the user can do with them. */
import { type ReactNode, useState } from 'react'
import { canStartAnew, isUnremovable } from '../anew/rules'
import type { Chat, Member, Named } from '../api/types'
import { usePersonName, useSession, useStore } from '../state/context'
import { isPhoneChat } from '../state/host'
import { useIsConnected, useKnowsPresence } from '../state/presence'
import { isGroup, partnerOf } from '../state/partner'
import { knownPeople, people, type Person } from '../state/people'
import { canChangeRole, canHandOver, canRemove } from '../state/rights'
import { formatDate } from '../text/time'
import { Avatar } from '../ui/Avatar'
import { Dialog } from '../ui/Dialog'
import { Icon, type IconName } from '../ui/Icon'
import { laterDialog } from '../ui/later'
import { t } from '../words/words'
import { BlockDialog } from './BlockDialog'
import { HandOverDialog } from './HandOverDialog'
import { OwnPictureButtons } from './OwnPicture'
import { devicePresence, presence, usesBrowser } from './presence'
import { RemoveDialog } from './RemoveDialog'
import { RoleTag } from './RoleTag'
import { Safety } from './Safety'
import { versionNote } from './versions'

const AnewDialog = laterDialog(async () => (await import('../anew/AnewDialog')).AnewDialog)

/** As much of a device's id as `demes member list` shows. */
const SHORT = 8

function Action({ icon, danger = false, onClick, children }: { icon: IconName; danger?: boolean; onClick: () => void; children: ReactNode }) {
  return <button type="button" className={danger ? 'row-button row-danger' : 'row-button'} onClick={onClick}><Icon name={icon} />{children}</button>
}

function RoleAction({ chat, member, name }: { chat: Chat; member: Member; name: string }) {
  const session = useSession()
  const promotes = (member.pending_role ?? member.role) === 'member'
  const change = async () => {
    if (!(await session.attempt(session.api.setRole(chat.id, member.account, promotes ? 'admin' : 'member')))) return
    session.toast(promotes ? t('{name} will be an admin', { name }) : t('{name} will no longer be an admin', { name }))
  }
  return (
    <Action icon="settings" onClick={() => void change()}>
      <span className="member-words">
        {promotes ? t('Make admin') : t('Remove as admin')}
        <span className="hint">{t('Admins can change the chat’s name and settings, delete messages and remove members.')}</span>
      </span>
    </Action>
  )
}

function Devices({ chat, person, me }: { chat: Chat; person: Person; me: string }) {
  const knows = useKnowsPresence(chat)
  return (
    <details className="connection person-devices">
      <summary><Icon name="chevron" /> {t('{n} devices', { n: person.devices.length })}</summary>
      <dl className="facts">
        {person.devices.map((device) => (
          <div key={device.device}>
            <dt>{device.device === me ? t('This device') : t('Device {id}', { id: device.device.slice(0, SHORT) })}</dt>
            <dd>
              {knows ? devicePresence(device) : '–'}
              {device.rejoined_at !== undefined && ` · ${t('rejoined with new keys on {date}', { date: formatDate(device.rejoined_at) })}`}
            </dd>
          </div>
        ))}
      </dl>
    </details>
  )
}

function Standing({ chat, account, person }: { chat: Chat; account: string; person: Person | undefined }) {
  const [knows, isConnected] = [useKnowsPresence(chat), useIsConnected(chat)]
  if (person === undefined) return <p className="hint">{chat.invited?.some((one) => one.account === account) === true ? t('invited') : t('not in this chat')}</p>
  const { primary, devices } = person
  const group = isGroup(chat)
  const version = versionNote(devices)
  return (
    <>
      <p className="hint">{[knows && presence(person, isPhoneChat(chat)), !isConnected && t('Not connected'), version].filter(Boolean).join(' · ')}</p>
      <p className="tags">
        {group && <RoleTag chat={chat} member={primary} />}
        {primary.verified && <span className="tag tag-good">{t('verified')}</span>}
        {primary.blocked === true && <span className="tag">{t('blocked')}</span>}
        {group && devices.some((device) => device.history === true) && <span className="tag">{t('Can read earlier messages')}</span>}
        {usesBrowser(person) && <span className="tag">{t('uses a browser')}</span>}
      </p>
      {usesBrowser(person) && <p className="hint">{t('In a browser, DeMes comes from a website. Whoever controls that site could read this chat.')}</p>}
    </>
  )
}

interface CardProps {
  chat: Chat
  me: string
  who: Named
  onClose: () => void
}

function Actions({ chat, me, who, onClose, member, name }: CardProps & { member: Member | undefined; name: string }) {
  const session = useSession()
  const { account } = who
  const [asking, setAsking] = useState<'safety' | 'founder' | 'remove' | 'anew' | 'block' | null>(null)
  const known = useStore((state) => knownPeople(state.rooms).some((one) => one.account === account))
  const blocked = useStore((state) => Object.values(state.rooms).some((room) => room.chat.members.some((one) => one.account === account && one.blocked === true)))
  const group = isGroup(chat)
  const close = () => setAsking(null)
  const message = async () => (await session.createChat('', [account])) && onClose()
  return (
    <div className="row-buttons">
      {known && (partnerOf(chat)?.account !== account || chat.phase !== 'live') && <Action icon="message" onClick={() => void message()}>{t('Message {name}', { name })}</Action>}
      {member !== undefined && <Action icon="lock" onClick={() => setAsking('safety')}>{member.verified ? t('Show safety number') : t('Verify safety number')}</Action>}
      {group && member !== undefined && canChangeRole(chat, me, member) && <RoleAction chat={chat} member={member} name={name} />}
      {group && member !== undefined && canHandOver(chat, me, member) && <Action icon="people" onClick={() => setAsking('founder')}>{t('Hand the group over to {name}', { name })}</Action>}
      {group && member !== undefined && canRemove(chat, me, member) && <Action icon="leave" danger onClick={() => setAsking('remove')}>{t('Remove from chat')}</Action>}
      {member !== undefined && canStartAnew(chat) && isUnremovable(chat, member) && (
        <Action icon="people" onClick={() => setAsking('anew')}>
          <span className="member-words">
            {t('Start anew without {name}', { name })}
            <span className="hint">{member.role === 'founder' ? t('Nobody can remove the group’s founder.') : t('No admin who could remove them is around.')}</span>
          </span>
        </Action>
      )}
      <Action icon="block" danger={!blocked} onClick={() => (blocked ? void session.attempt(session.api.setBlocked(account, false)) : setAsking('block'))}>
        {blocked ? t('Unblock {name}', { name }) : t('Block {name}', { name })}
      </Action>
      {asking === 'safety' && <Safety chat={chat.id} account={account} name={name} onClose={close} />}
      <AnewDialog chat={chat} without={account} open={asking === 'anew'} onClose={close} />
      <BlockDialog person={who} open={asking === 'block'} onClose={close} />
      {member !== undefined && <RemoveDialog chat={chat} member={member} name={name} open={asking === 'remove'} onRemoved={onClose} onClose={close} />}
      <HandOverDialog chat={chat} account={account} name={name} open={asking === 'founder'} onClose={close} />
    </div>
  )
}

function OwnActions({ onClose }: Pick<CardProps, 'onClose'>) {
  const session = useSession()
  return (
    <div className="row-buttons">
      <Action icon="pen" onClick={() => void session.openNotes().then((worked) => worked && onClose())}>{t('Note to self')}</Action>
    </div>
  )
}

export function PersonCard({ open, ...card }: CardProps & { open: boolean }) {
  const { chat, me, who, onClose } = card
  const person = people(chat, me).find(({ account }) => account === who.account)
  const own = useStore((state) => state.node?.account) === who.account || person?.you === true
  const name = usePersonName()(person?.primary ?? who)
  return (
    <Dialog open={open} onClose={onClose} title={name}>
      <div className="person-head">
        <Avatar account={who.account} name={name} size="huge" />
        <Standing chat={chat} account={who.account} person={person} />
      </div>
      {own && <OwnPictureButtons />}
      {own ? <OwnActions onClose={onClose} /> : <Actions {...card} who={person?.primary ?? who} member={person?.primary} name={name} />}
      {person !== undefined && <Devices chat={chat} person={person} me={me} />}
    </Dialog>
  )
}
