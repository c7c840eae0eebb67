/** The commands that make a computer a keeper: those of docs/server.md. Only the link and a release's number vary in them. */
import { home, image } from '../text/project'

export type Computer = 'debian' | 'linux' | 'container'

/** Quotes a link. A shell reads none of its characters, and DeMes undoes the percent-encoding of any others. */
function quoted(link: string): string {
  const encoder = new TextEncoder()
  const encoded = (sign: string) => [...encoder.encode(sign)].map((byte) => `%${byte.toString(16).padStart(2, '0')}`).join('')
  return `"${link.replace(/[^\w:/#-]/gu, encoded)}"`
}

/** Downloads and installs this version's package; null if this version is no published release, and so has none. */
export function installDeb(version: string): string | null {
  if (home() === null || !/^\d+\.\d+\.\d+$/u.test(version) || version === '0.0.0') return null
  return `wget -O demes.deb "${home()}/releases/download/v${version}/demes_${version}_linux_$(dpkg --print-architecture).deb" && sudo apt install ./demes.deb`
}

/** Starts a keeper, and has it join. It is one line, so that sudo does not take the second for the password. */
export function startKeeper(computer: Computer, link: string): string {
  if (computer === 'container') return `docker run -d --name demes --restart always --network host -v demes:/data ${image()} serve ${quoted(link)}`
  return `sudo systemctl enable --now demes && sudo demes join ${quoted(link)}`
}

/** Has a container that runs already join one more chat. */
export const joinInContainer = (link: string) => `docker exec demes demes join ${quoted(link)}`

/** Starts a server with the browser app, which prints a setup link. */
export const START_SERVER = 'demes serve --web chat.example.org --site'
