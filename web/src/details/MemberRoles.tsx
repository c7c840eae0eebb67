import { useState } from 'react'
import type { Chat, Member } from '../api/types'
import { useSession } from '../shell/context'
import { roleName } from '../members/Members'
import { people, type Person } from '../state/people'
import { canChangeRole, canRemove } from '../state/rights'
import { Avatar } from '../ui/Avatar'
import { IconButton } from '../ui/Button'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { Menu, MenuItem } from '../ui/Menu'
import { Name } from '../ui/Name'
import { useLastValue } from '../ui/useLastValue'
import { t } from '../words/words'

const RANK: Record<Member['role'], number> = { founder: 0, admin: 1, member: 2 }

interface RowProps {
  person: Person
  chat: Chat
  name: string
  me: string
  onRemove: (member: Member) => void
}

function MemberRow({ person, chat, name, me, onRemove }: RowProps) {
  const session = useSession()
  const { account, primary, devices, you } = person
  const setRole = async (role: 'admin' | 'member') => {
    if (!(await session.attempt(session.api.setRole(chat.id, account, role)))) return
    session.toast(role === 'admin' ? t('{name} will be an admin', { name }) : t('{name} will no longer be an admin', { name }))
  }
  const changeRole = canChangeRole(chat, me, primary)
  const remove = canRemove(chat, me, primary)
  return (
    <li className="member">
      <Avatar account={account} name={name} />
      <span className="member-words">
        <span className="member-name"><Name you={you}>{name}</Name></span>
        <span className="hint">{roleName(primary.role)}{devices.length > 1 && ` · ${t('{n} devices', { n: devices.length })}`}</span>
      </span>
      {(changeRole || remove) && (
        <Menu trigger={<IconButton label={t('Actions for {name}', { name })} icon="menu" />}>
          {changeRole && primary.role === 'member' && <MenuItem icon="crown" onClick={() => void setRole('admin')}>{t('Make admin')}</MenuItem>}
          {changeRole && primary.role === 'admin' && <MenuItem icon="people" onClick={() => void setRole('member')}>{t('Remove as admin')}</MenuItem>}
          {remove && <MenuItem icon="leave" danger onClick={() => onRemove(primary)}>{t('Remove from chat')}</MenuItem>}
        </Menu>
      )}
    </li>
  )
}

/** Lists the members with their roles, and lets the user change those or remove a member. */
export function MemberRoles({ chat, names, me }: { chat: Chat; names: Map<string, string>; me: string }) {
  const session = useSession()
  const [removing, setRemoving] = useState<Member | null>(null)
  const shown = useLastValue(removing)
  const sorted = people(chat, me).sort((a, b) => RANK[a.primary.role] - RANK[b.primary.role])
  return (
    <section className="details-part" aria-labelledby="roles">
      <h3 id="roles">{t('Members and roles')}</h3>
      <ul className="members">
        {sorted.map((person) => (
          <MemberRow key={person.account} person={person} chat={chat} name={names.get(person.primary.device) ?? ''} me={me} onRemove={setRemoving} />
        ))}
      </ul>
      <p className="hint">{t('Admins can change the chat’s name and settings, delete messages and remove members. The founder chooses the admins.')}</p>
      <ConfirmDialog
        open={removing !== null}
        title={t('Remove {name}?', { name: names.get(shown?.device ?? '') ?? '' })}
        description={t('They leave the chat on all their devices and can’t read new messages. They keep the messages they have. All open invite links are cancelled.')}
        action={t('Remove')}
        icon="leave"
        onConfirm={async () => removing !== null && session.attempt(session.api.removeMember(chat.id, removing.device))}
        onClose={() => setRemoving(null)}
      />
    </section>
  )
}
