import type { Message } from '../api/types'
import { displayName } from '../text/namesakes'
import { plainText } from '../text/plain'
import { IconButton } from '../ui/Button'
import { Name } from '../ui/Name'
import { OwnWords } from '../ui/OwnWords'
import { tRich, t } from '../words/words'

interface ComposerAboutProps {
  names: Map<string, string>
  replyTo: Message | null
  editing: Message | null
  onCancel: () => void
}

/** Shows the message that the user is editing or replying to. */
export function ComposerAbout({ names, replyTo, editing, onCancel }: ComposerAboutProps) {
  const about = editing ?? replyTo
  if (about === null) return null
  return (
    <div className="composer-reply">
      <span className="composer-quote">
        <span>{editing !== null ? t('Edit message') : tRich('Reply to {name}', { name: <Name>{displayName(names, about.author)}</Name> })}</span>
        <OwnWords isPreview className="quote-text">{plainText(about)}</OwnWords>
      </span>
      <IconButton label={editing !== null ? t('Cancel editing') : t('Cancel reply')} keys="Esc" icon="close" onMouseDown={(event) => event.preventDefault()} onClick={onCancel} />
    </div>
  )
}
