// The screens of which picture.mjs takes pictures. Each begins at Ana's list of chats. With `inGuide`, it is saved in docs/pictures.

async function openChat(page, title) {
  const back = page.locator('.bar .only-narrow')
  if (await back.isVisible()) await back.click()
  if (title === undefined) return
  await page.locator('.list-item', { hasText: title }).click()
  await page.locator('.bar-title', { hasText: title }).waitFor()
}

async function openPanel(page) {
  await openChat(page, 'Saturday hike')
  await page.keyboard.press('Alt+m')
  await page.locator('.panel-rows').waitFor()
}

async function createLink(page) {
  await openChat(page, 'Garden')
  await page.locator('.invite-card > button').click()
  await page.locator('.invite-address').waitFor()
}

export const SCREENS = {
  chat: {
    async show(page) {
      await openChat(page, 'Saturday hike')
      await page.locator('.messages img[src^="blob:"]').waitFor()
    },
  },
  imported: {
    inGuide: true,
    async show(page) {
      await openChat(page, 'Cousins')
      await page.locator('.import-line').waitFor()
      await page.locator('.messages img[src^="blob:"]').waitFor()
    },
  },
  'imported-hit': {
    async show(page) {
      await openChat(page)
      await page.getByRole('searchbox').fill('Message 1234')
      await page.locator('.search-hit').first().click()
      await page.locator('.message', { hasText: 'Message 1234' }).waitFor()
    },
  },
  panel: { inGuide: true, show: openPanel },
  host: {
    async show(page) {
      await openChat(page, 'Saturday hike')
      await page.locator('.bar-host').click()
      await page.locator('.ranking').waitFor()
    },
  },
  backup: {
    inGuide: true,
    async show(page) {
      await openChat(page)
      for (const control of ['.me-button', '.menu .icon-settings', '[data-section=recovery]']) await page.locator(control).click()
      await page.locator('.backup-standing').waitFor()
    },
  },
  advanced: {
    async show(page) {
      await openPanel(page)
      await page.locator('.panel-rows .fold-button').last().click()
      await page.locator('.details').evaluate((details) => details.parentElement.parentElement.scrollIntoView())
    },
  },
  invite: { inGuide: true, show: createLink },
  'invite-options': {
    async show(page) {
      await createLink(page)
      await page.locator('.invite-folds .fold-button').last().click()
      await page.locator('.network-notice').scrollIntoViewIfNeeded()
    },
  },
  search: {
    inGuide: true,
    async show(page) {
      await openChat(page)
      await page.getByRole('searchbox').fill('c')
      await page.locator('.search-hit').first().waitFor()
    },
  },
  'new-chat': {
    async show(page) {
      await page.keyboard.press('Alt+n')
      await page.locator('.new-chat').waitFor()
    },
  },
}
