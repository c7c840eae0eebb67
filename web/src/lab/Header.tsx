import { useState } from 'react'
import { chooseTheme } from '../state/theme'
import { storedLanguage, storedTheme } from '../state/storage'
import { IconButton } from '../ui/Button'
import { Logo } from '../ui/Logo'
import { currentLanguage, isLanguage, LANGUAGES, setLanguage } from '../words/words'
import { Action } from './Action'
import { useLab } from './connection'
import { present, type State } from './state'
import { useSetting } from './useSetting'
import { LAB_LANGUAGES, t } from './words'

function Group({ state }: { state: State }) {
  const lab = useLab()
  const [chatter, setChatter] = useSetting(state.chatter, (on) => lab.act('chatter', { on }))
  return (
    <>
      <label className="choice"><input type="checkbox" checked={chatter} onChange={(event) => setChatter(event.target.checked)} />{t('Small talk')}</label>
      <Action icon="plus" possible={state.members.length < state.max_members} run={() => lab.act('add', {})}>{t('Add a member')}</Action>
    </>
  )
}

function ThemeButton() {
  const [dark, setDark] = useState(() => (storedTheme.get() === 'system' ? matchMedia('(prefers-color-scheme: dark)').matches : storedTheme.get() === 'dark'))
  const toggle = () => {
    chooseTheme(dark ? 'light' : 'dark')
    setDark(!dark)
  }
  return <IconButton icon={dark ? 'sun' : 'moon'} label={dark ? t('Light theme') : t('Dark theme')} onClick={toggle} />
}

function chooseLanguage(language: string): void {
  if (!isLanguage(language)) return
  storedLanguage.set(language)
  setLanguage(language)
}

/** `state` is null until the lab runs. */
export function Header({ state }: { state: State | null }) {
  return (
    <header className="lab-head">
      <Logo />
      <h1>{t('DeMes lab')}</h1>
      <p className="lab-about">{state !== null && t('One chat on {n} real nodes, and no server. Try to break it.', { n: present(state).length })}</p>
      {state !== null && !state.load && <Group state={state} />}
      <select className="input" aria-label={t('Language')} value={currentLanguage()} onChange={(event) => chooseLanguage(event.target.value)}>
        {Object.entries(LANGUAGES).filter(([code]) => LAB_LANGUAGES.includes(code)).map(([code, { name }]) => <option key={code} value={code} lang={code}>{name}</option>)}
      </select>
      <ThemeButton />
    </header>
  )
}
