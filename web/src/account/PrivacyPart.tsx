import { useEffect, useId, useState } from 'react'
import type { Privacy } from '../api/types'
import { PreviewsPart } from '../previews/PreviewsPart'
import { useCan, useSession } from '../state/context'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'
import { useRequest } from './useRequest'

const settings = (): { name: keyof Privacy; label: string; hint: string }[] => [
  { name: 'hide_read', label: t('Hide read receipts'), hint: t('Other people aren’t told what you read from now on. This holds for all your devices.') },
  { name: 'hide_last_seen', label: t('Hide when you were last seen'), hint: t('Members still see when you’re online, and can note it.') },
  { name: 'hide_times', label: t('Hide when messages reach this device'), hint: t('A message’s details can tell members when you came online.') },
]

/** What the user keeps from the members of their chats. */
export function PrivacyPart() {
  const session = useSession()
  const id = useId()
  const [privacy, setPrivacy] = useState<Privacy | null>(null)
  const { problem, run } = useRequest()
  useEffect(() => void run(async () => setPrivacy(await session.api.privacy())), [session, run])
  const canPreview = useCan('link_previews')
  const hide = (name: keyof Privacy, on: boolean) => void run(async () => setPrivacy(await session.api.setPrivacy({ [name]: on })))
  return (
    <section className="account-part" aria-labelledby={id}>
      <h3 id={id}>{t('Privacy')}</h3>
      {privacy !== null && settings().map(({ name, label, hint }) => (
        <div key={name}>
          <label className="check">
            <input type="checkbox" checked={privacy[name] === true} aria-describedby={id + name} onChange={(event) => hide(name, event.target.checked)} />
            <span>{label}</span>
          </label>
          <p id={id + name} className="hint">{hint}</p>
        </div>
      ))}
      <ProblemText problem={problem} />
      {canPreview && <PreviewsPart />}
    </section>
  )
}
