/** What the page does about the place where a photo or video was taken. The node removes it. */
import { harmlessFileName } from '../text/harmless'
import { t } from '../words/words'

/** Reports whether a file may be a photo or video. Many systems know no type for HEIC, and none knows one for mini apps. */
export const mayHavePlace = ({ name, type }: File) => /^(image\/|video\/|application\/octet-stream$|$)/u.test(type) && !/\.xdc$/iu.test(name)

export const placeQuestion = (name: string) =>
  t('{name} may tell where it was taken, and DeMes can’t remove that. Send it anyway?', { name: harmlessFileName(name) })
