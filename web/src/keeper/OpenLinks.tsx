import { useId } from 'react'
import { formatDate } from '../text/time'
import { Button } from '../ui/Button'
import { t } from '../words/words'
import type { useOpenLinks } from './useOpenLinks'

/** Says which links still wait for their keeper, so that none is forgotten. */
export function OpenLinks({ links, cancel }: ReturnType<typeof useOpenLinks>) {
  const id = useId()
  return links?.map((link) => (
    <div key={link.id} className="keeper-open">
      <p id={id + link.id}>{t('A link for a server is open until {date}.', { date: formatDate(link.expires_at) })}</p>
      {link.can_cancel && <Button aria-describedby={id + link.id} onClick={() => cancel(link.id)}>{t('Cancel link')}</Button>}
    </div>
  ))
}
