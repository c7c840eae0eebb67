import type { Message } from '../api/types'
import { CopiesFact } from '../files/Copies'
import { messengerOf } from '../imports/describe'
import { useStore } from '../state/context'
import { hasLinks } from '../state/capabilities'
import { harmlessEmoji } from '../text/harmless'
import { displayName } from '../text/namesakes'
import { formatList, fullTime } from '../text/time'
import { Dialog } from '../ui/Dialog'
import { Fold } from '../ui/Fold'
import { useLastValue } from '../ui/useLastValue'
import { later } from '../ui/later'
import { t } from '../words/words'
import { placeholderFor } from './MessageBody'
import { Recipients } from './Recipients'

const Journey = later(async () => (await import('./Journey')).Journey)

interface MessageInfoProps {
  message: Message
  names: Map<string, string>
  me: string
}

/** Shows who has received a message, how it has travelled, and all that its tooltips say: a finger cannot hover. */
export function InfoDialog({ message, onClose, ...rest }: Omit<MessageInfoProps, 'message'> & { message: Message | null; onClose: () => void }) {
  const shown = useLastValue(message)
  const canTrace = useStore((state) => hasLinks(state, state.rooms[shown?.chat ?? '']?.chat))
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
          {shown.state_missing === true && <p className="hint">{t('Changes from while you were not in the chat may be missing.')}</p>}
          <Recipients message={shown} {...rest} />
          {shown.deleted !== true && canTrace && <Fold key={shown.id} title={t('Details')}><Journey message={shown} {...rest} /></Fold>}
        </>
      )}
    </Dialog>
  )
}
