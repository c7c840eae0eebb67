import { useEffect, useId, useState } from 'react'
import { useRequest } from '../account/useRequest'
import { useSession } from '../state/context'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'

/** Whether this device fetches pages for previews. */
export function PreviewsPart() {
  const session = useSession()
  const id = useId()
  const [on, setOn] = useState<boolean | null>(null)
  const { problem, run } = useRequest()
  useEffect(() => void run(async () => setOn((await session.api.linkPreviews()).on)), [session, run])
  const change = (next: boolean) => void run(async () => setOn((await session.api.setLinkPreviews(next)).on))
  return (
    <div>
      <label className="check">
        <input type="checkbox" checked={on === true} disabled={on === null} aria-describedby={id} onChange={(event) => change(event.target.checked)} />
        <span>{t('Link previews')}</span>
      </label>
      <p id={id} className="hint">{t('This device fetches the page of a link that you write, before you send it. The site learns your IP address, the link and the time. Readers fetch nothing.')}</p>
      <ProblemText problem={problem} />
    </div>
  )
}
