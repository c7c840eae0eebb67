import { useState } from 'react'
import type { Chat, Member } from '../api/types'
import { useSession, useStore } from '../state/context'
import { isGroup } from '../state/partner'
import { canRemove } from '../state/rights'
import { harmlessName } from '../text/harmless'
import { formatList } from '../text/time'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { t } from '../words/words'

/** Whether the user can remove a person from a group, or withdraw their invitation to it. */
function canRemoveFrom(chat: Chat, account: string): boolean {
  const isAdmin = chat.members.some(({ device, role }) => device === chat.me && role !== 'member')
  const isInvited = chat.invited?.some((one) => one.account === account) === true
  const isRemovable = chat.members.some((one) => one.account === account && canRemove(chat, chat.me, one))
  return isGroup(chat) && (isRemovable || (isAdmin && isInvited))
}

interface RemoveDialogProps {
  chat: Chat
  member: Member
  name: string
  open: boolean
  onRemoved: () => void
  onClose: () => void
}

/** Asks before a person is removed, and offers to delete their messages and to remove them from the user's other groups. */
export function RemoveDialog({ chat, member, name, open, onRemoved, onClose }: RemoveDialogProps) {
  const session = useSession()
  const [deletes, setDeletes] = useState(false)
  const [everywhere, setEverywhere] = useState(false)
  const others = useStore((state) => {
    const groups = Object.values(state.rooms).filter((room) => room.chat.id !== chat.id && canRemoveFrom(room.chat, member.account))
    return formatList(groups.map((room) => harmlessName(room.chat.title)))
  })
  const remove = async () => {
    const worked = await session.attempt(session.api.removeMember(chat.id, member.device, { ...(deletes && { delete_messages: true }), ...(everywhere && { everywhere }) }))
    if (worked) onRemoved()
    return worked
  }
  const description = t('They leave the chat on all their devices and can’t read new messages. They keep the messages they have. All open invite links are cancelled.')
  return (
    <ConfirmDialog open={open} title={t('Remove {name}?', { name })} description={description} action={t('Remove')} icon="leave" onConfirm={remove} onClose={onClose}>
      <p className="hint">{t('A lasting link stays if admins approve its guests.')}</p>
      <label className="check">
        <input type="checkbox" checked={deletes} onChange={(event) => setDeletes(event.target.checked)} />
        <span>{t('Delete their messages for everyone')}</span>
      </label>
      {others !== '' && (
        <label className="check">
          <input type="checkbox" checked={everywhere} onChange={(event) => setEverywhere(event.target.checked)} />
          <span>{t('Also in my other groups: {groups}', { groups: others })}</span>
        </label>
      )}
    </ConfirmDialog>
  )
}
