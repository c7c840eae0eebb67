/** Starts the browser app: checks the browser, asks what the visitor wants, starts the node in this tab, and shows the messenger. */
import type { ReactNode } from 'react'
import type { Root } from 'react-dom/client'
import { deferredTransport } from '../api/deferred'
import { isOutdatedIos } from '../installed/apple'
import { addIcons, addManifest, needsHomeScreen } from '../installed/homeScreen'
import { ScreenKeeper } from '../lastScreen/keeper'
import { type LastScreen, showLastScreen } from '../lastScreen/screen'
import { type ScreenStorage, screenStorage } from '../lastScreen/storage'
import { onNewAddress } from './history'
import { showMessenger } from './start'
import { changeNetwork } from '../state/mailbox'
import { Session } from '../state/session'
import { storedChat } from '../state/storage'
import { Store } from '../state/store'
import { reloadPage } from '../ui/reload'
import { clearAddress, invitationInAddress, setupLinkInAddress } from '../webapp/address'
import { type Introduction, Invited, NameForm, Visitor, type Wish } from '../webapp/Entrance'
import { eraseEverything, isErasureRequested } from '../webapp/erase'
import { InsideApp, isInsideApp } from '../webapp/InsideApp'
import { findInvitation, type Invitation, namesOnlyServer } from '../webapp/invite'
import { type NodePort, preload, startNode } from '../webapp/node/bridge'
import { supervise } from '../webapp/node/supervisor'
import { hasMoveLink } from '../webapp/moveLink'
import { isNewcomer } from '../webapp/newcomer'
import { browserObstacle, hasProfile, seemsPrivate, storageObstacle } from '../webapp/obstacles'
import { requestPersistence } from '../webapp/persistence'
import { hasChosenBrowser, openOrOffer, rememberChoice } from '../webapp/returning'
import { downloaded, InstallFirst, Loading, MaybePrivate, OtherTab, Refusal, Stopped } from '../webapp/screens'
import { OpenedSetup, openedSetup } from '../webapp/SetupDialog'
import { NETWORK_SUSPECTED } from '../webapp/networkCheck'
import { hasSetupLink } from '../webapp/setupLink'
import { readSite } from '../webapp/site'
import { acquireTab, takeOverTab } from '../webapp/tabLock'
import { portTransport } from '../webapp/transport'
import { applyUpdate, cacheThisVersion, isCached, watchForUpdates } from '../webapp/updates'
import { keepWakeCurrent, openChatInAddress } from '../webapp/wake'
import { restoring } from '../welcome/restoring'

/** Set across a reload by which a tab takes the node back. */
const TAKE_OVER = 'take over'

/** Takes the node back from another tab. The page reloads for that, since the other tab may have run a newer version. */
function takeBack(): void {
  sessionStorage.setItem(TAKE_OVER, 'yes')
  reloadPage()
}

/** A phone may end a hidden page without notice, or suspend it and close its worker, files and sockets. */
function reportLifecycle(port: NodePort): void {
  document.addEventListener('visibilitychange', () => (document.hidden ? port.hidden() : port.check()))
  document.addEventListener('resume', () => port.check())
  addEventListener('pagehide', () => port.hidden())
  for (const type of ['pageshow', 'online', 'offline']) addEventListener(type, () => port.check())
  addEventListener(NETWORK_SUSPECTED, () => port.checkNetwork()) // an overloaded device stalls both a call and its worker
}

const offerInvitation = ({ store }: Session, link: string) => openOrOffer(store, link)

/** Opens the move in the address, which keeps it for a reload. A profile with chats cannot take another account. */
function followMoveLink({ store }: Session): void {
  if (Object.keys(store.get().rooms).length === 0) restoring.set(location.href)
  else void clearAddress()
}

const isByServer = (wish: Wish) => wish.kind === 'setup' || (wish.kind === 'join' && namesOnlyServer(wish.link))

/** Does what the user has asked for at the entrance. A user with a profile confirms an invitation in the messenger's own form. */
async function fulfil(session: Session, wish: Wish, introduction: Introduction | null): Promise<void> {
  if (wish.kind === 'join') await rememberChoice(wish.link)
  if (introduction === null) return wish.kind === 'join' ? offerInvitation(session, wish.link) : undefined
  const canSend = isByServer(wish) || (await session.attempt(changeNetwork(session, { mailboxes: true })))
  const isIntroduced = canSend && (await session.rename(introduction.name))
  if (wish.kind === 'join' && isIntroduced) void session.join({ link: wish.link })
  else if (wish.kind === 'join') offerInvitation(session, wish.link)
  else if (isIntroduced && wish.kind !== 'setup') void session.createChat(introduction.title)
}

class Webapp {
  readonly #root: Root
  readonly #site = readSite()
  #port: Promise<NodePort> | null = null
  #session: Session | null = null
  #keeper: ScreenKeeper | null = null
  /** The node has stopped or moved to another tab. Only a reload leads on from the screen that says so. */
  #isOver = false

  constructor(root: Root) {
    this.#root = root
  }

  async start(): Promise<void> {
    if (isErasureRequested()) return eraseEverything()
    onNewAddress(() => this.#followAddress())
    await this.#guideOutOfApp()
    const lack = browserObstacle()
    if (lack !== null) return this.#show(<Refusal why={lack} invitation={findInvitation(location.hash)} />)
    const [isUpdating, isReturning, invitation] = await Promise.all([applyUpdate(), hasProfile(), invitationInAddress()])
    if (isUpdating) return
    // Not earlier: Chromium fetches these at a time of its own, and a fetch restarts the old worker and stalls the update.
    addManifest(location.hash !== '')
    addIcons()
    if (!isReturning && isOutdatedIos()) return this.#show(<Refusal why="old ios" invitation={null} />)
    const usable = await this.#refuseIfUnusable(invitation)
    if (!isReturning && needsHomeScreen()) await this.#guideToHomeScreen(usable)
    const obstacle = isReturning ? null : await storageObstacle(this.#site.bytes)
    if (obstacle !== null) return this.#show(<Refusal why={obstacle} invitation={usable} />)
    if (!isReturning && (await seemsPrivate())) await this.#ask((deny) => <MaybePrivate onDeny={() => deny()} />)
    await this.#enter(await this.#askWish(usable, isReturning), isReturning)
  }

  fail(error: unknown): void {
    this.#end(<Stopped error={error} />)
  }

  #show(screen: ReactNode): void {
    if (!this.#isOver) this.#root.render(screen)
  }

  #end(screen: ReactNode): void {
    this.#show(screen)
    this.#isOver = true
  }

  /** Shows a screen, and resolves with what the user answers on it. */
  #ask<T = void>(screen: (answer: (value: T) => void) => ReactNode): Promise<T> {
    return new Promise((resolve) => this.#show(screen(resolve)))
  }

  /** Returns the invitation if a browser can use it. Otherwise it says why, and returns null once the user goes on. */
  async #refuseIfUnusable(invitation: Invitation | null): Promise<Invitation | null> {
    const why = invitation?.problem ?? null
    if (why === null) return invitation
    await this.#ask((skip) => <Refusal why={why} invitation={invitation} onSkip={() => skip()} />)
    await clearAddress()
    return null
  }

  async #guideOutOfApp(): Promise<void> {
    if (isInsideApp() && !(await hasProfile())) await this.#ask((stay) => <InsideApp onStay={() => stay()} />)
  }

  #guideToHomeScreen(invitation: Invitation | null): Promise<void> {
    return this.#ask((stay) => <InstallFirst invitation={invitation} onStay={() => stay()} />)
  }

  async #askWish(invitation: Invitation | null, isReturning: boolean): Promise<Wish> {
    if (invitation !== null && isReturning && (await hasChosenBrowser(invitation.link))) return { kind: 'join', link: invitation.link }
    if (invitation !== null) return this.#ask<Wish>((choose) => <Invited invitation={invitation} mayRestore={!isReturning} onChoose={choose} />)
    const setupLink = await setupLinkInAddress()
    if (setupLink !== null) return { kind: 'setup', link: setupLink }
    if (!isReturning && hasMoveLink(location.hash)) return { kind: 'restore' }
    return isReturning ? { kind: 'open' } : this.#ask<Wish>((choose) => <Visitor onChoose={choose} />)
  }

  /** Starts the node, asks a new user for their name meanwhile, and shows the messenger. */
  async #enter(given: Wish, isReturning: boolean): Promise<void> {
    void requestPersistence()
    const tookOver = await this.#becomeActiveTab('link' in given)
    const storage = screenStorage(`${this.#site.version} ${this.#site.module}`)
    this.#port = this.#startNode()
    void import('../mailbox/Staleness').catch(() => undefined) // the first screen needs it
    const last = isReturning && given.kind === 'open' ? await storage.read() : null
    if (last !== null && !this.#isOver) {
      showMessenger(this.#root, this.#openSession(this.#port, storage, last), <OpenedSetup />)
      return clearAddress()
    }
    this.#show(<Loading tookOver={tookOver} />)
    const isNew = !isReturning || (await isNewcomer(portTransport(await this.#port)))
    const wish = isNew && given.kind === 'open' ? await this.#askWish(null, false) : given
    const needsName = isNew && wish.kind !== 'restore'
    const introduction = needsName ? await this.#ask<Introduction>((submit) => <NameForm starts={wish.kind !== 'join'} byServer={isByServer(wish)} onSubmit={submit} />) : null
    this.#show(<Loading tookOver={tookOver} />)
    await this.#port
    if (this.#isOver) return
    const session = this.#openSession(this.#port, storage, null)
    await fulfil(session, wish, introduction)
    if (wish.kind === 'setup') openedSetup.set({ link: wish.link, title: introduction?.title ?? null })
    if (wish.kind !== 'restore') await clearAddress() // the page reloads after a restore, and then follows the invitation
    if (wish.kind === 'restore') restoring.set(hasMoveLink(location.hash) ? location.href : '')
    if (!this.#isOver) showMessenger(this.#root, session, <OpenedSetup />)
  }

  /** Connects a session to the node, which may still be starting. Until it answers, the session has the last screen. */
  #openSession(port: Promise<NodePort>, storage: ScreenStorage, last: LastScreen | null): Session {
    port.then(reportLifecycle).catch(() => undefined) // #startNode reports that
    const session = new Session(new Store())
    const keeper = new ScreenKeeper(session.store, storage, deferredTransport(port.then(portTransport)), last)
    document.addEventListener('visibilitychange', () => document.hidden && keeper.flush())
    session.connect(keeper.transport)
    if (last !== null) showLastScreen(session.store, last)
    session.outbox.resume()
    if (last !== null && session.store.get().selected === null) session.select(storedChat.get())
    keepWakeCurrent(session)
    this.#session = session
    this.#keeper = keeper
    return session
  }

  /** Resolves when this tab may run the node, with whether it has taken over from another. Who has opened a link is not asked. */
  async #becomeActiveTab(hasLink: boolean): Promise<boolean> {
    const onLost = () => this.#handOver()
    const wasAsked = sessionStorage.getItem(TAKE_OVER) !== null
    sessionStorage.removeItem(TAKE_OVER)
    if (!wasAsked && (await acquireTab(onLost))) return false
    if (!wasAsked && !hasLink) await this.#ask((agree) => <OtherTab onTakeOver={() => agree()} />)
    return takeOverTab(onLost)
  }

  #startNode(): Promise<NodePort> {
    const site = this.#site
    const chatInView = () => this.#session?.store.get().selected ?? null
    const port = this.#download().then(() => supervise((onStop) => startNode({ site, chatInView, onStop }), (error) => this.fail(error)))
    void port.catch((error: unknown) => this.fail(error)).then(watchForUpdates) // a version that cannot start needs an update most
    return port
  }

  /**
   * Caches the site at a first visit, before the node starts. So the two do not need their memory at once, and the browser keeps the
   * code that it compiles for the next start.
   */
  async #download(): Promise<void> {
    const site = this.#site
    if (!isCached()) {
      await preload(site, (bytes) => downloaded.set(bytes / site.bytes))
      await cacheThisVersion()
    }
    downloaded.set(1)
  }

  /** Stops the node, so that the tab that has taken over can open its files. */
  #handOver(): void {
    this.#end(<OtherTab wasHere onTakeOver={takeBack} />)
    Promise.all([this.#port, this.#keeper?.stop()]).then(([port]) => port?.stop()).catch(() => undefined) // a node that has failed holds no files
  }

  /** Handles a link that is opened in this tab, which does not load the page again. */
  #followAddress(): void {
    if (this.#session !== null && openChatInAddress(this.#session)) return void clearAddress()
    const invitation = findInvitation(location.hash)
    const isMove = hasMoveLink(location.hash)
    if (invitation === null && !isMove && !hasSetupLink(location.hash)) return
    if (this.#session === null || this.#isOver) return reloadPage()
    if (isMove) return followMoveLink(this.#session)
    if (invitation === null) openedSetup.set({ link: location.hash, title: null })
    else offerInvitation(this.#session, invitation.link || location.href) // the node says what is wrong with it
    void clearAddress()
  }
}

export function startWebapp(root: Root): void {
  const webapp = new Webapp(root)
  webapp.start().catch((error: unknown) => webapp.fail(error))
}
