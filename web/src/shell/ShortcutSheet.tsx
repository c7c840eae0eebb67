import { Dialog } from '../ui/Dialog'
import { t, type Text } from '../words/words'
import { useCan } from '../state/context'

const GROUPS: { title: Text; keys: [string[], Text][] }[] = [
  {
    title: 'Anywhere',
    keys: [
      [['Ctrl', 'K'], 'Find chats, people and messages'],
      [['Ctrl', 'F'], 'Search messages'],
      [['F3'], 'Next result'],
      [['Shift', 'F3'], 'Previous result'],
      [['Alt', '↑'], 'Previous chat'],
      [['Alt', '↓'], 'Next chat'],
      [['Alt', 'Shift', '↓'], 'Next unread chat'],
      [['Alt', 'N'], 'Start or join a chat'],
      [['F6'], 'Next part of the page'],
      [['Ctrl', '/'], 'Keyboard shortcuts'],
    ],
  },
  {
    title: 'In a chat',
    keys: [
      [['Enter'], 'Send'],
      [['Shift', 'Enter'], 'New line'],
      [['Ctrl', 'B'], 'Bold'],
      [['Ctrl', 'I'], 'Italic'],
      [['Ctrl', 'Shift', 'X'], 'Strikethrough'],
      [['↑'], 'Edit your last message'],
      [['Esc'], 'Cancel replying or editing'],
      [['Alt', 'I'], 'Invite'],
      [['Alt', 'M'], 'Members'],
    ],
  },
  {
    title: 'Calls',
    keys: [
      [['Alt', 'Shift', 'C'], 'Start, join or answer a call'],
      [['Alt', 'Shift', 'U'], 'Mute or unmute'],
      [['Alt', 'Shift', 'H'], 'Hang up or decline'],
    ],
  },
  {
    title: 'On a message',
    keys: [
      [['↑'], 'Previous message'],
      [['↓'], 'Next message'],
      [['R'], 'Reply'],
      [['T'], 'Show thread'],
      [['+'], 'React'],
      [['E'], 'Edit'],
      [['Del'], 'Delete'],
      [['C'], 'Copy'],
      [['F'], 'Forward'],
      [['S'], 'Star'],
      [['M'], 'Message menu'],
      [['End'], 'Latest messages'],
    ],
  },
]

export function ShortcutSheet({ open, onClose }: { open: boolean; onClose: () => void }) {
  const canCall = useCan('calls')
  return (
    <Dialog open={open} onClose={onClose} title={t('Keyboard shortcuts')}>
      <div className="shortcuts">
        {GROUPS.filter(({ title }) => canCall || title !== 'Calls').map((group) => (
          <section key={group.title}>
            <h3>{t(group.title)}</h3>
            <dl>
              {group.keys.map(([keys, words]) => (
                <div key={words} className="shortcut">
                  <dt>{keys.map((key) => <kbd key={key}>{key}</kbd>)}</dt>
                  <dd>{t(words)}</dd>
                </div>
              ))}
            </dl>
          </section>
        ))}
      </div>
    </Dialog>
  )
}
