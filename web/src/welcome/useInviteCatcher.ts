import { useSession } from '../state/context'
import { hasInviteLink } from '../text/link'
import { t } from '../words/words'

/** Returns the change handler of a field that is no place for an invitation: one that is pasted there goes to the form for joining. */
export function useInviteCatcher(onChange: (value: string) => void): (value: string) => void {
  const session = useSession()
  return (value) => {
    if (!hasInviteLink(value)) return onChange(value)
    session.store.dispatch({ type: 'lasting', change: { invitedBy: value } })
    session.toast(t('That is an invitation. It waits under “Join a chat”.'))
  }
}
