import { useEffect, useState } from 'react'
import { saveFile } from '../save/save'
import { useRequest } from './useRequest'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { ProblemText } from '../ui/ProblemText'
import { Qr } from '../ui/Qr'
import { t } from '../words/words'
import { useSession } from '../state/context'

/** With a `fileName`, the code can be saved as a picture that prints sharply at any size. */
export function QrCode({ text, label, fileName }: { text: string; label: string; fileName?: string }) {
  const session = useSession()
  const [svg, setSvg] = useState<string | null>(null)
  const { problem, run } = useRequest()
  useEffect(() => void run(async () => setSvg(await session.api.qr(text))), [session, run, text])
  if (problem !== null) return <ProblemText problem={problem} />
  return (
    <>
      <div className={fileName === undefined ? 'qr-large' : 'qr-large qr-above-button'}>{svg !== null && <Qr svg={svg} label={label} />}</div>
      {fileName !== undefined && svg !== null && (
        <div className="dialog-actions"><Button icon="down" onClick={() => void saveFile(`${fileName}.svg`, new Blob([svg], { type: 'image/svg+xml' }))}>{t('Save for printing')}</Button></div>
      )}
    </>
  )
}

/** A button that shows a text as a QR code, as large as the window allows. */
export function QrButton({ text, title, description, fileName }: { text: string; title: string; description: string; fileName?: string }) {
  const [open, setOpen] = useState(false)
  return (
    <>
      <Button icon="qr" onClick={() => setOpen(true)}>{t('Show QR code')}</Button>
      <Dialog open={open} onClose={() => setOpen(false)} title={title} description={description}>
        <QrCode key={text} text={text} label={title} fileName={fileName} />
      </Dialog>
    </>
  )
}
