import type { Chat } from '../api/types'
import { ChatFace } from '../chat/ChatFace'
import { PictureButtons } from '../members/PictureButtons'
import { useSession } from '../state/context'
import { t } from '../words/words'

/** The picture of a group. It changes when the change is settled. */
export function ChatPicture({ chat }: { chat: Chat }) {
  const session = useSession()
  const change = async (picture: Blob | null) => {
    await session.api.setPicture(picture, chat.id)
    if (chat.mode === 'provisional') session.toast(t('The picture changes when more members are online'))
  }
  return (
    <div className="picture-editor">
      <ChatFace chat={chat} huge />
      <PictureButtons has={chat.picture !== undefined} onChange={change} />
    </div>
  )
}
