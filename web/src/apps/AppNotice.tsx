import { useEffect, useState } from 'react'
import { harmlessLine } from '../text/harmless'
import { Button } from '../ui/Button'
import { t } from '../words/words'
import type { Notice } from './notice'

/** An app could have the user click quickly where the button is about to appear. */
const OPEN_AFTER_MS = 1_000

function wordsOf({ why, what }: Notice): string {
  switch (why) {
    case 'link': return what.startsWith('mailto:')
      ? t('The app wants to start an email. It can put into it what you have written in the app.')
      : t('This link leads to an outside website. The website learns your internet address, and all that the app has put into the link.')
    case 'file': return t('This app may not work: one of its scripts is missing or damaged.')
    case 'outside': return t('This app may not work: it needs a script from outside, and mini apps cannot use the internet.')
    case 'error': return t('This app cannot start because of an error in it.')
    case 'silent': return t('This app does not answer, or has left its own pages. Close it and start it again.')
  }
}

/** Says why an app does not work, or asks before a link is opened. There is no link element: a browser may connect to one that is only pointed at. */
export function AppNotice({ notice, onDone }: { notice: Notice; onDone: () => void }) {
  const [wasSeen, setWasSeen] = useState(false)
  useEffect(() => {
    const timer = setTimeout(() => setWasSeen(true), OPEN_AFTER_MS)
    return () => clearTimeout(timer)
  }, [])
  const open = () => {
    window.open(notice.what, '_blank', 'noopener,noreferrer')
    onDone()
  }
  return (
    <div className="app-notice" role="alert">
      <p>{wordsOf(notice)}</p>
      {notice.what !== '' && <code dir="ltr">{harmlessLine(notice.what)}</code>}
      <div className="dialog-actions">
        <Button autoFocus={notice.why === 'link'} onClick={onDone}>{notice.why === 'link' ? t('Cancel') : t('Hide this note')}</Button>
        {notice.why === 'link' && <Button disabled={!wasSeen} onClick={open}>{t('Open the link')}</Button>}
      </div>
    </div>
  )
}
