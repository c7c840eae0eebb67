import { useState } from 'react'
import { useSession, useStore } from '../state/context'
import { formatUnread } from '../text/time'
import { IconButton } from '../ui/Button'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { Menu, MenuItem } from '../ui/Menu'
import { useLastValue } from '../ui/useLastValue'
import { t } from '../words/words'
import { NameDialog } from './FolderChoice'
import { chosenFolder, folderNames, moveFolder, unreadIn } from './folders'

/** What gets the focus after a dialog. The button of the folder's menu goes with the folder's name. */
const AFTERWARDS = '.folder[aria-pressed="true"], .list-item'

/** The folders above the list of chats. `shown` is empty for all chats. */
export function FolderRow({ shown }: { shown: string }) {
  const session = useSession()
  const rooms = useStore((state) => state.rooms)
  const [asking, setAsking] = useState<{ to: 'rename' | 'remove'; folder: string } | null>(null)
  const folder = useLastValue(asking)?.folder ?? ''
  const names = folderNames(rooms)
  const close = () => setAsking(null)
  return (
    <>
      {names.length > 0 && (
        <div className="folders" role="group" aria-label={t('Folders')}>
          {['', ...names].map((name) => {
            const unread = unreadIn(rooms, name)
            return (
              <button key={name} type="button" className="folder" aria-pressed={name === shown} onClick={() => chosenFolder.set(name)}>
                <bdi>{name === '' ? t('All chats') : name}</bdi>
                {unread > 0 && <span className="badge">{formatUnread(unread)}<span className="visually-hidden"> {t('unread')}</span></span>}
              </button>
            )
          })}
          {shown !== '' && (
            <Menu trigger={<IconButton label={t('Manage the folder {name}', { name: shown })} icon="menu" />}>
              <MenuItem icon="pen" onClick={() => setAsking({ to: 'rename', folder: shown })}>{t('Rename folder')}</MenuItem>
              <MenuItem icon="trash" danger onClick={() => setAsking({ to: 'remove', folder: shown })}>{t('Remove folder')}</MenuItem>
            </Menu>
          )}
        </div>
      )}
      <NameDialog name={folder} last={AFTERWARDS} open={asking?.to === 'rename'} onSave={(name) => moveFolder(session, folder, name).then(chosenFolder.set)} onClose={close} />
      <ConfirmDialog
        open={asking?.to === 'remove'} title={t('Remove the folder {name}?', { name: folder })} description={t('Its chats stay, in no folder.')} action={t('Remove folder')}
        last={AFTERWARDS} onConfirm={() => session.attempt(moveFolder(session, folder, '').then(chosenFolder.set))} onClose={close}
      />
    </>
  )
}
