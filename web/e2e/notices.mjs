// Notifications in tests: the page's are noted, and the test can look away from the page.
/** Notes each notification instead of showing it, and lets the test look away from the page. */
export const noticed = () => {
  window.notices = []
  window.closedNotices = []
  window.Notification = class extends EventTarget {
    static permission = 'granted'
    constructor(title, options) {
      super()
      this.text = `${title} | ${options.body}`
      if (options.renotify) window.notices.push(this.text) // a correction only changes the one that is shown
    }
    close() {
      window.closedNotices.push(this.text)
    }
  }
  const hasFocus = document.hasFocus.bind(document)
  document.hasFocus = () => window.lookingAway !== true && hasFocus()
}

export const look = (page, away) => page.evaluate((to) => {
  window.lookingAway = to
  dispatchEvent(new Event(to ? 'blur' : 'focus'))
}, away)
