import type { Chat } from '../api/types'
import { Connection } from '../members/Connection'
import { useKnowsPresence } from '../state/presence'
import { Fold } from '../ui/Fold'
import { t } from '../words/words'
import { Encryption } from './Encryption'
import { MissingDevices } from './MissingDevices'
import { OpenLinks } from './OpenLinks'

/** The invite links, encryption and connections of a live chat, folded away. */
export function Advanced(props: { chat: Chat; names: Map<string, string>; me: string }) {
  const { chat, names } = props
  const knows = useKnowsPresence(chat)
  return (
    <Fold icon="info" title={t('Advanced')}>
      <div className="details">
        <MissingDevices {...props} />
        <OpenLinks chat={chat} names={names} />
        <Encryption chat={chat} />
        {knows && chat.notes !== true && <Connection {...props} />}
      </div>
    </Fold>
  )
}
