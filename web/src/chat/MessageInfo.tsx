import type { Message } from '../api/types'
import { CopiesFact } from '../files/Copies'
import { PersonCards } from '../members/PersonCards'
import { PersonLink } from '../members/PersonLink'
import { messengerOf } from '../imports/describe'
import { useCan, useStore } from '../shell/context'
import { authorOf, people } from '../state/people'
import { harmlessEmoji } from '../text/harmless'
import { displayName } from '../text/namesakes'
import { formatList, fullTime } from '../text/time'
import { Dialog } from '../ui/Dialog'
import { Fold } from '../ui/Fold'
import { Icon } from '../ui/Icon'
import { Name } from '../ui/Name'
import { useLastValue } from '../ui/useLastValue'
import { later } from '../ui/later'
import { t } from '../words/words'
import { placeholderFor } from './MessageBody'

const Journey = later(async () => (await import('./Journey')).Journey)

interface MessageInfoProps {
  message: Message
  names: Map<string, string>
  me: string
}

/** Lists who has received and read a message. That is only known once it is settled. */
export function Recipients({ message, names, me }: MessageInfoProps) {
  const chat = useStore((state) => state.rooms[message.chat]?.chat)
  const { position } = message
  if (position === null || chat === undefined) return null
  const others = people(chat, me).filter((person) => person.account !== authorOf(chat, message))
  return (
    <PersonCards chat={chat} me={me}>
      <ul className="recipients">
        {others.map(({ account, primary, you, held, read }) => (
          <li key={account}>
            <Icon name={held >= position ? (read >= position ? 'checks' : 'check') : 'clock'} />
            <PersonLink person={primary}><Name you={you}>{names.get(primary.device) ?? ''}</Name></PersonLink>
            <span className="hint">{held < position ? t('Not delivered yet') : read >= position || you ? t('Read') : t('Delivered')}</span>
          </li>
        ))}
      </ul>
    </PersonCards>
  )
}

/** Shows who has received a message, how it has travelled, and all that its tooltips say: a finger cannot hover. */
export function InfoDialog({ message, onClose, ...rest }: Omit<MessageInfoProps, 'message'> & { message: Message | null; onClose: () => void }) {
  const shown = useLastValue(message)
  const canTrace = useCan('connections')
  const instead = shown === null ? null : placeholderFor(shown)
  if (shown?.imported !== undefined) {
    const values = { name: displayName(rest.names, shown.imported.by), messenger: messengerOf(shown.imported) }
    return (
      <Dialog open={message !== null} onClose={onClose} title={t('Message info')} description={t('{name} imported this from {messenger}. DeMes can’t check who wrote it.', values)}>
        <dl className="facts"><div><dt>{t('Sent')}</dt><dd>{fullTime(shown.sent_at)}</dd></div></dl>
      </Dialog>
    )
  }
  return (
    <Dialog open={message !== null} onClose={onClose} title={t('Message info')} description={instead?.detail}>
      {shown !== null && (
        <>
          <dl className="facts">
            <div><dt>{t('Sent')}</dt><dd>{fullTime(shown.sent_at)}</dd></div>
            {shown.edited_at !== undefined && <div><dt>{t('Edited')}</dt><dd>{fullTime(shown.edited_at)}</dd></div>}
            {shown.expires_at !== undefined && <div><dt>{t('Disappears')}</dt><dd>{fullTime(shown.expires_at)}</dd></div>}
            <CopiesFact message={shown} />
            {shown.reactions?.map(({ emoji, by }) => (
              <div key={emoji}><dt><bdi>{harmlessEmoji(emoji)}</bdi></dt><dd>{formatList(by.map((peer) => displayName(rest.names, peer)))}</dd></div>
            ))}
          </dl>
          <Recipients message={shown} {...rest} />
          {shown.deleted !== true && canTrace && <Fold key={shown.id} title={t('Details')}><Journey message={shown} {...rest} /></Fold>}
        </>
      )}
    </Dialog>
  )
}
