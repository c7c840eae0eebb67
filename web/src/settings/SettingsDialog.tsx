import { useEffect, useRef } from 'react'
import { ONE_COLUMN, useMedia } from '../ui/useMedia'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { Icon } from '../ui/Icon'
import { useLayer } from '../ui/layers'
import { useLastValue } from '../ui/useLastValue'
import { t } from '../words/words'
import type { SectionName } from './useOpenSection'
import { type Section, type SettingsData, useSections } from './useSections'

interface SettingsDialogProps extends SettingsData {
  section: SectionName | null
  onSection: (section: SectionName) => void
  open: boolean
  onClose: () => void
}

interface SectionListProps {
  sections: Section[]
  current: Section | undefined
  onSection: (section: SectionName) => void
}

function SectionList({ sections, current, onSection }: SectionListProps) {
  return (
    <div className="row-buttons settings-list">
      {sections.map(({ name, icon, title }) => (
        <button key={name} type="button" className="row-button" data-section={name} aria-current={name === current?.name} onClick={() => onSection(name)}>
          <Icon name={icon} />{title}
        </button>
      ))}
    </div>
  )
}

/** Moves the focus into a section that the user opens, and to its button on the way back. Returns the ref for the element around both. */
function useSectionFocus(name: SectionName | null) {
  const container = useRef<HTMLDivElement>(null)
  const previous = useRef(name)
  useEffect(() => {
    const target = name === 'list' ? `[data-section='${previous.current}']` : '.settings-section'
    if (name !== null && previous.current !== null) container.current?.querySelector<HTMLElement>(target)?.focus({ preventScroll: true })
    previous.current = name
  }, [name])
  return container
}

/** All of the user's settings: a list of sections beside the open one. A narrow screen shows one of the two. */
export function SettingsDialog({ section, onSection, open, onClose, ...data }: SettingsDialogProps) {
  const sections = useSections(data)
  const isNarrow = useMedia(ONE_COLUMN)
  const name = useLastValue(section)
  const current = sections.find((each) => each.name === name) ?? (isNarrow ? undefined : sections[0])
  const coversList = isNarrow && current !== undefined
  const container = useSectionFocus(section)
  const showList = () => onSection('list')
  useLayer(open && coversList, showList)
  return (
    <Dialog open={open} onClose={onClose} title={coversList ? current.title : t('Settings')} shape={isNarrow ? 'side' : 'card'} first="[aria-current='true']">
      <div className="settings" ref={container}>
        {coversList ? <Button look="quiet" icon="back" onClick={showList}>{t('All settings')}</Button> : <SectionList sections={sections} current={current} onSection={onSection} />}
        {current !== undefined && <div key={current.name} className="settings-section" role="group" aria-label={current.title} tabIndex={-1}>{current.content}</div>}
      </div>
    </Dialog>
  )
}
