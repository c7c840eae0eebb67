import { type KeyboardEvent, useId, useState } from 'react'
import { inApp } from '../android/port'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { Field } from '../ui/Field'
import { Form, Submit } from '../ui/Form'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'
import { coordinates } from './map'
import { PlaceCard } from './PlaceCard'
import { usePastedPlace } from './usePastedPlace'

const POSITION = { enableHighAccuracy: true, timeout: 20_000, maximumAge: 30_000 }
const LABEL_LIMIT = 200

/** Asks the browser where it is. The user sees the answer before anything is sent. */
function OwnPosition({ onFound }: { onFound: (address: string) => void }) {
  const [status, setStatus] = useState('')
  const found = ({ coords }: GeolocationPosition) => {
    const metres = Math.ceil(coords.accuracy)
    setStatus(metres > 0 ? t('Found, within {n} m.', { n: metres }) : '')
    onFound(`geo:${coordinates(coords, ',')};u=${metres}`)
  }
  const failed = ({ code, PERMISSION_DENIED }: GeolocationPositionError) => setStatus(code === PERMISSION_DENIED
    ? t('The browser does not let DeMes see your position. Allow it, or paste a place.')
    : t('The browser could not find your position. Try again, or paste a place.'))
  const locate = () => {
    setStatus(t('Finding your position…'))
    navigator.geolocation.getCurrentPosition(found, failed, POSITION)
  }
  return (
    <>
      <Button icon="place" onClick={locate}>{t('Use my position')}</Button>
      <p role="status" className="hint">{status === '' ? t('To find it, your browser may ask its maker’s location service.') : status}</p>
    </>
  )
}

interface PlaceProps {
  /** Gets the text of the message. */
  onSend: (text: string) => void
  onClose: () => void
}

function submitOnEnter(event: KeyboardEvent<HTMLTextAreaElement>): void {
  if (event.key !== 'Enter' || event.shiftKey || event.nativeEvent.isComposing) return
  event.preventDefault()
  event.currentTarget.form?.requestSubmit()
}

function PlaceForm({ onSend, onClose }: PlaceProps) {
  const id = useId()
  const [pasted, setPasted] = useState('')
  const [label, setLabel] = useState('')
  const { place, problem, readNow } = usePastedPlace(pasted)
  /** Sends only a place that is on the screen. Before that, Enter shows it. */
  const submit = () => {
    if (place === null) return readNow()
    onSend(`${place.text}\n${label.trim()}`.trim())
    return onClose()
  }
  return (
    <Form className="stack" isIncomplete={pasted.trim() === ''} onSubmit={submit}>
      {'geolocation' in navigator && !inApp() && <OwnPosition onFound={setPasted} />}
      <div className="field">
        <label htmlFor={id}>{t('Link of a map, or coordinates')}</label>
        {/* What a map app shares has several lines, which an input would join. */}
        <textarea
          id={id} className="input pasted-place" rows={3} dir="ltr" placeholder="52.52, 13.40" autoComplete="off" spellCheck={false} aria-invalid={problem !== null}
          value={pasted} onChange={(event) => setPasted(event.target.value)} onKeyDown={submitOnEnter}
        />
      </div>
      <div role="status" className="found-place">
        {place !== null && <><p className="hint">{t('This place will be sent:')}</p><PlaceCard place={place} /></>}
        {place === null && problem === null && <p className="hint">{t('In a map app, touch and hold a place, and copy the coordinates of its pin.')}</p>}
        <ProblemText problem={problem} />
      </div>
      <Field label={t('Label (optional)')} value={label} onChange={setLabel} maxLength={LABEL_LIMIT} autoComplete="off" />
      <div className="dialog-actions">
        <Button onClick={onClose}>{t('Cancel')}</Button>
        <Submit aria-disabled={place === null}>{t('Send')}</Submit>
      </div>
    </Form>
  )
}

export function PlaceDialog({ open, ...props }: PlaceProps & { open: boolean }) {
  return <Dialog open={open} onClose={props.onClose} title={t('Share a place')} first="textarea" last=".composer-field"><PlaceForm {...props} /></Dialog>
}
