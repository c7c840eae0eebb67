import type { Message } from '../api/types'
import { useSession, useStore } from '../state/context'
import { Button } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'
import { canJoinCall } from './calls'
import { callText, isMissed } from './lineText'
import { useCalls, useGoesOn } from './useCalls'

/** What a message shows that stands for a call. */
export function CallLine({ message }: { message: Message }) {
  const session = useSession()
  const goesOn = useGoesOn(message)
  const isIn = useCalls(({ own, views }) => own?.chat === message.chat || views.joined()?.chat === message.chat)
  const mayJoin = useStore(({ rooms: { [message.chat]: room } }) => room !== undefined && canJoinCall(room.chat))
  return (
    <p className="call-line" data-missed={isMissed(message, goesOn) || undefined}>
      <Icon name="call" />
      <span>{callText(message, goesOn)}</span>
      {goesOn === true && mayJoin && !isIn && <Button onClick={() => session.calls.ask(message.chat)}>{t('Join')}</Button>}
    </p>
  )
}
