import { useState } from 'react'
import { sizeText } from '../files/size'
import { harmlessFileName } from '../text/harmless'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { Form, Submit } from '../ui/Form'
import { t } from '../words/words'
import { openSheet, type WaitingFile } from './shareSheet'

/** Asks for the tap that opens the share sheet. The file stays until it is saved, since a large one took long to make. */
export function ReadyFile({ waiting: { file, settle } }: { waiting: WaitingFile }) {
  const [hasFailed, setFailed] = useState(false)
  const name = harmlessFileName(file.name)
  const save = async () => {
    const result = await openSheet(file)
    setFailed(result === 'failed')
    if (result === 'saved') settle(true)
  }
  return (
    <Dialog open onClose={() => settle(false)} title={t('Your file is ready')} description={t('Tap “Save”, then “Save to Files”.')} first="[type=submit]">
      <Form className="stack" onSubmit={save}>
        <p className="file-name"><bdi>{name}</bdi><span className="file-size">{sizeText(file.size)}</span></p>
        {hasFailed && <p className="inline-problem" role="alert">{t('{name} wasn’t saved', { name })}</p>}
        <div className="dialog-actions">
          <Button onClick={() => settle(false)}>{t('Cancel')}</Button>
          <Submit icon="down">{t('Save')}</Submit>
        </div>
      </Form>
    </Dialog>
  )
}
