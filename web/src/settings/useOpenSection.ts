import { useEffect } from 'react'
import { shared } from '../ui/shared'
import { currentLanguage } from '../words/words'

/** `list` names no section: a narrow screen shows the list alone, and a wide one its first section. */
export type SectionName = 'list' | 'profile' | 'general' | 'notifications' | 'privacy' | 'devices' | 'recovery' | 'storage'

const openSection = shared<SectionName | null>(null)

/** Returns the open section of the settings, or null, and its setter. It survives a change of language, which remounts the page. */
export function useOpenSection() {
  useEffect(() => {
    const language = currentLanguage()
    return () => {
      if (currentLanguage() === language) openSection.set(null)
    }
  }, [])
  return [openSection.useValue(), openSection.set] as const
}
