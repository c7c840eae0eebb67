import type { Message } from '../api/types'
import { EmojiPicker } from '../emoji/EmojiPicker'
import { useSession } from '../state/context'
import { AnchoredPopover } from '../ui/Popover'
import { useLastValue } from '../ui/useLastValue'
import { t } from '../words/words'
import type { AnchoredMessage } from './MessageState'
import { ownReactions, quick } from './QuickReactions'

function Choices({ message, onDone }: { message: Message; onDone: () => void }) {
  const session = useSession()
  const mine = ownReactions(message)
  const choose = (emoji: string) => {
    onDone()
    void session.react(message, emoji, !mine.has(emoji))
  }
  return (
    <>
      <div className="emoji-quick" role="group" aria-label={t('Reactions')}>
        {quick().map(({ emoji, name }) => (
          <button key={name} type="button" className="picker-emoji" aria-label={name} title={name} aria-pressed={mine.has(emoji)} onClick={() => choose(emoji)}>{emoji}</button>
        ))}
      </div>
      <EmojiPicker chosen={mine} onChoose={choose} onUnknown={choose} />
    </>
  )
}

/** Lets the user choose a reaction. All messages share one picker. */
export function ReactionPicker({ open, onClose }: { open: AnchoredMessage | null; onClose: () => void }) {
  const shown = useLastValue(open)
  return (
    <AnchoredPopover open={open !== null} anchor={shown?.anchor ?? null} title={t('React')} onClose={onClose}>
      {shown !== null && <Choices key={shown.message.id} message={shown.message} onDone={onClose} />}
    </AnchoredPopover>
  )
}
