import { useId, useState } from 'react'
import { AutostartSetting } from '../desktop/Autostart'
import { chooseTheme } from '../state/theme'
import { storedLanguage, storedTheme, type Theme } from '../state/storage'
import { Button } from '../ui/Button'
import type { IconName } from '../ui/Icon'
import { switchLanguage } from '../words/fromNode'
import { currentLanguage, type Language, LANGUAGES, t } from '../words/words'

const themes = (): { value: Theme; label: string; icon: IconName }[] => [
  { value: 'system', label: t('System'), icon: 'system' },
  { value: 'light', label: t('Light'), icon: 'sun' },
  { value: 'dark', label: t('Dark'), icon: 'moon' },
]
const languages = (Object.keys(LANGUAGES) as Language[]).map((value) => ({ value, label: LANGUAGES[value] }))

function chooseLanguage(next: Language): void {
  storedLanguage.set(next)
  void switchLanguage(next)
}

interface ChoiceProps<T> {
  title: string
  options: { value: T; label: string; icon?: IconName }[]
  chosen: T
  onChange: (value: T) => void
}

function Choice<T extends string>({ title, options, chosen, onChange }: ChoiceProps<T>) {
  const id = useId()
  return (
    <section className="account-part" aria-labelledby={id}>
      <h3 id={id}>{title}</h3>
      <div className="account-buttons">
        {options.map(({ value, label, icon }) => (
          <Button key={value} icon={value === chosen ? 'check' : icon} aria-pressed={value === chosen} onClick={() => onChange(value)}>{label}</Button>
        ))}
      </div>
    </section>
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
      <Choice title={t('Language')} options={languages} chosen={currentLanguage()} onChange={chooseLanguage} />
      <AutostartSetting />
    </>
  )
}
