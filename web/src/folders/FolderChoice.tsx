import { useStore } from '../state/context'
import { laterDialog } from '../ui/later'
import { MenuChoice, MenuItem } from '../ui/Menu'
import { inSentence, t } from '../words/words'
import { folderNames } from './folders'

export const NameDialog = laterDialog(async () => (await import('./NameDialog')).NameDialog)

interface FolderChoiceProps {
  /** Empty if the chat is in none. */
  folder: string
  onChange: (folder: string) => void
  onNew: () => void
}

/** The item of a chat's menu that puts it into a folder. */
export function FolderChoice({ folder, onChange, onNew }: FolderChoiceProps) {
  const names = folderNames(useStore((state) => state.rooms))
  const options = [{ value: '', label: t('No folder'), icon: 'message' as const }, ...names.map((name) => ({ value: name, label: inSentence(name), icon: 'folder' as const }))]
  return (
    <MenuChoice icon="folder" label={t('Folder')} value={folder} options={options} onChange={onChange}>
      <MenuItem icon="plus" onClick={onNew}>{t('New folder')}</MenuItem>
    </MenuChoice>
  )
}
