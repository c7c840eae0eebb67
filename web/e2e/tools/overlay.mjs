// Lays fixed data over what a real node says of a chat, for pictures of states that are hard to bring about.

/** From the next load on, the page gets the chat with a title together with `fields(chat)`, in answers and in live events. */
export async function overlay(page, title, fields) {
  const isChat = (value) => value?.title === title && Array.isArray(value.members)
  const changed = (json) => JSON.stringify(JSON.parse(json, (_name, value) => (isChat(value) ? { ...value, ...fields(value) } : value)))
  await page.route(/\/api\/v1\/chats(?:\/[^/]+)?$/, async (route) => {
    const response = await route.fetch()
    await route.fulfill({ response, body: changed(await response.text()) })
  })
  await page.routeWebSocket(/\/api\/v1\/live/, (socket) => socket.connectToServer().onMessage((frame) => socket.send(changed(frame))))
}
