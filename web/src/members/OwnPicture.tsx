import { useSession, useStore } from '../state/context'
import { PictureButtons } from './PictureButtons'
import { readNode } from './useOwnPicture'

export function OwnPictureButtons() {
  const session = useSession()
  const has = useStore((state) => state.node?.picture !== undefined)
  return <PictureButtons has={has} onChange={(picture) => session.api.setPicture(picture).then(() => readNode(session))} />
}
