import { useRef, useState } from 'react'
import type { Chat } from '../api/types'
import { attachApp, OWN_APPS } from '../apps/own'
import { FileInput } from '../files/Attachments'
import { useDrop } from '../imports/useDrop'
import { useCan, useSession } from '../state/context'
import { IconButton } from '../ui/Button'
import { laterDialog } from '../ui/later'
import { Menu, MenuItem } from '../ui/Menu'
import { t } from '../words/words'

const NewPoll = laterDialog(async () => (await import('./NewPoll')).NewPoll)
const LaterDialog = laterDialog(async () => (await import('../scheduled/LaterDialog')).LaterDialog)
const PlaceDialog = laterDialog(async () => (await import('../places/PlaceDialog')).PlaceDialog)

interface AddMenuProps {
  chat: Chat
  /** What is in the field, and the message that it replies to. */
  text: string
  replyTo?: string | undefined
  /** Called after the user has chosen files. */
  onAttached: () => void
  /** Called when the text of the field was scheduled. */
  onScheduled: () => void
  /** Gets the message for a place. */
  onPlace: (text: string) => void
}

/** The menu of what can be sent besides text, and of sending later. */
export function AddMenu({ chat: shown, text, replyTo, onAttached, onScheduled, onPlace }: AddMenuProps) {
  const session = useSession()
  const chat = shown.id
  const dropping = useDrop(shown)
  const files = useRef<HTMLInputElement>(null)
  const [dialog, setDialog] = useState<'poll' | 'place' | 'later' | null>(null)
  const [canRunApps, canSchedule] = [useCan('mini_apps'), useCan('scheduling')]
  const close = () => setDialog(null)
  const add = async (app: (typeof OWN_APPS)[number]) => {
    if (await session.attempt(attachApp(chat, app))) onAttached()
  }
  return (
    <>
      <FileInput ref={files} chat={chat} onAttached={onAttached} onDrop={dropping.drop} />
      <Menu side="top" align="start" trigger={<IconButton label={t('Add a file or poll')} icon="plus" className="composer-add" />}>
        <MenuItem icon="attach" onClick={() => files.current?.click()}>{t('Attach files')}</MenuItem>
        <MenuItem icon="poll" onClick={() => setDialog('poll')}>{t('New poll or list')}</MenuItem>
        <MenuItem icon="place" onClick={() => setDialog('place')}>{t('Place')}</MenuItem>
        {canRunApps && OWN_APPS.map((app) => <MenuItem key={app.file} icon={app.icon} onClick={() => void add(app)}>{t(app.name)}</MenuItem>)}
        {canSchedule && <MenuItem icon="clock" onClick={() => setDialog('later')}>{t('Send later')}</MenuItem>}
      </Menu>
      <NewPoll chat={chat} open={dialog === 'poll'} onClose={close} />
      <PlaceDialog open={dialog === 'place'} onSend={onPlace} onClose={close} />
      <LaterDialog chat={chat} text={text} replyTo={replyTo} open={dialog === 'later'} onScheduled={onScheduled} onClose={close} />
      {dropping.dialog}
    </>
  )
}
