import { type ChangeEvent, useRef } from 'react'
import { useRequest } from '../account/useRequest'
import { portraitOf } from '../files/prepare'
import { Button } from '../ui/Button'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'

/** What the node or the page can read. Many systems know no type for HEIC. */
const FORMATS = 'image/jpeg,image/png,image/gif,image/webp,image/apng,image/bmp,image/avif,.heic,.heif'

interface PictureButtonsProps {
  /** Whether there is a picture now. */
  has: boolean
  /** Gets null to remove the picture. */
  onChange: (picture: Blob | null) => Promise<void>
}

/** Chooses, changes or removes a picture. The node cuts it to a square. */
export function PictureButtons({ has, onChange }: PictureButtonsProps) {
  const input = useRef<HTMLInputElement>(null)
  const choose = useRef<HTMLButtonElement>(null)
  const { problem, busy, run } = useRequest()
  const chosen = ({ target }: ChangeEvent<HTMLInputElement>) => {
    const file = target.files?.[0]
    target.value = '' // the same file can be chosen again
    if (file !== undefined) void run(async () => onChange(await portraitOf(file)))
  }
  const remove = () => {
    choose.current?.focus() // the pressed button goes
    void run(() => onChange(null))
  }
  return (
    <div className="picture-buttons" aria-busy={busy}>
      <input ref={input} type="file" accept={FORMATS} hidden onChange={chosen} />
      <Button ref={choose} icon="picture" onClick={() => busy || input.current?.click()}>
        {busy ? t('Saving the picture…') : has ? t('Change picture') : t('Choose a picture')}
      </Button>
      {has && <Button look="quiet" onClick={remove}>{t('Remove picture')}</Button>}
      <ProblemText problem={problem} />
    </div>
  )
}
