import { type ReactNode, useId, useState } from 'react'
import { AutostartSetting } from '../desktop/Autostart'
import { chooseTheme } from '../state/theme'
import { storedLanguage, storedTheme, type Theme } from '../state/storage'
import { Button } from '../ui/Button'
import type { IconName } from '../ui/Icon'
import { ManualLink } from '../ui/ProjectLink'
import { switchLanguage } from '../words/switch'
import { currentLanguage, type Language, LANGUAGES, t } from '../words/words'

const themes = (): { value: Theme; label: string; icon: IconName }[] => [
  { value: 'system', label: t('System'), icon: 'system' },
  { value: 'light', label: t('Light'), icon: 'sun' },
  { value: 'dark', label: t('Dark'), icon: 'moon' },
]
const languages = Object.entries(LANGUAGES).map(([value, { name }]) => ({ value, label: name, lang: value }))

interface ChoiceProps<T> {
  title: string
  options: { value: T; label: string; icon?: IconName; lang?: string }[]
  chosen: T
  onChange: (value: T) => void
  children?: ReactNode
}

function Choice<T extends string>({ title, options, chosen, onChange, children }: ChoiceProps<T>) {
  const id = useId()
  return (
    <section className="account-part" aria-labelledby={id}>
      <h3 id={id}>{title}</h3>
      <div className="account-buttons">
        {options.map(({ value, label, icon, lang }) => (
          <Button key={value} lang={lang} icon={value === chosen ? 'check' : icon} aria-pressed={value === chosen} onClick={() => onChange(value)}>{label}</Button>
        ))}
      </div>
      {children}
    </section>
  )
}

function LanguageChoice() {
  const [hasFailed, setHasFailed] = useState(false)
  const choose = async (next: Language) => {
    const isLoaded = await switchLanguage(next)
    if (isLoaded) storedLanguage.set(next)
    setHasFailed(!isLoaded)
  }
  return (
    <Choice title={t('Language')} options={languages} chosen={currentLanguage()} onChange={(next) => void choose(next)}>
      {hasFailed && <p role="alert">{t('This language could not be loaded. Try again.')}</p>}
      <p className="hint">{t('AI models wrote the translations.')} <ManualLink page="CONTRIBUTING.md#translating">{t('How to correct a text')}</ManualLink></p>
    </Choice>
  )
}

/** The page's theme and language, and whether DeMes starts with the computer. */
export function GeneralPart() {
  const [theme, setTheme] = useState(storedTheme.get)
  const changeTheme = (next: Theme) => {
    setTheme(next)
    chooseTheme(next)
  }
  return (
    <>
      <Choice title={t('Theme')} options={themes()} chosen={theme} onChange={changeTheme} />
      <LanguageChoice />
      <AutostartSetting />
    </>
  )
}
