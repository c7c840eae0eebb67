import { useEffect, useState } from 'react'
import { useStore } from '../state/context'
import { isScaledDown, scalesPhotos } from './limit'
import type { Copy } from './shrink'
import type { Upload } from './uploads'

/** Returns the smaller copy that leaves in place of an attached photo, or null if the file itself leaves. */
export function useScaledCopy(upload: Upload, limit: number): Copy | 'pending' | null {
  const { file } = upload
  const isWanted = useStore(scalesPhotos) && isScaledDown(upload, limit)
  const [copy, setCopy] = useState<Copy | 'pending' | null>('pending')
  useEffect(() => {
    if (isWanted) import('./shrink').then(({ scaledCopy }) => scaledCopy(file, limit)).then(setCopy, () => setCopy(null))
  }, [file, isWanted, limit])
  return isWanted ? copy : null
}
