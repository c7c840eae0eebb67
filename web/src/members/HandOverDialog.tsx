import type { Chat } from '../api/types'
import { usePersonName, useSession } from '../state/context'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { t } from '../words/words'

interface HandOverProps {
  chat: Chat
  account: string
  name: string
}

/** Says for whose device joins and removals wait after the hand-over, if another person has the only vote. */
export function VoteHint({ chat, account, name }: HandOverProps) {
  const nameOf = usePersonName()
  const [voter, second] = chat.members.filter(({ council }) => council)
  if (voter === undefined || second !== undefined) return null
  if (voter.account === account || chat.steady_host !== undefined) return null
  const host = nameOf(voter)
  const follows = voter.linkable === true && chat.members.some((one) => one.account === account && one.linkable === true)
  return (
    <p className="hint">
      {follows
        ? t('Joins and removals wait for the phone of {host} until it and the phone of {name} have DeMes open at the same time.', { host, name })
        : t('Joins and removals still wait for the device of {host}.', { host })}
    </p>
  )
}

/** Asks before the founder passes on that role. */
export function HandOverDialog({ open, onClose, ...heir }: HandOverProps & { open: boolean; onClose: () => void }) {
  const session = useSession()
  const { chat, account, name } = heir
  return (
    <ConfirmDialog
      open={open}
      title={t('Hand the group over to {name}', { name })}
      description={t('They become the founder, who can remove other admins. You stay an admin, and can’t undo this.')}
      action={t('Hand over')}
      onConfirm={() => session.attempt(session.api.setRole(chat.id, account, 'founder'))}
      onClose={onClose}
    >
      <VoteHint {...heir} />
    </ConfirmDialog>
  )
}
