package courier

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/chat/mailbox/parts"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/replicate"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// callRetryDelay is the delay before a failed call into the chat is retried; its disk may be full.
	callRetryDelay = time.Second
	// requestsTimeout is how long a chat that has read its letters waits for the join requests. Anybody with a link can
	// fill their box.
	requestsTimeout = time.Second
	// reconnectInterval is the minimum interval at which new messages trigger an immediate retry of unreachable
	// relays.
	reconnectInterval = 5 * time.Second
)

// Courier reads and posts the letters (encrypted mailbox messages) of one chat. It has a goroutine only if the
// chat has ever had a mailbox.
type Courier struct {
	ms     *Mailboxes
	id     demes.ChatID
	call   Call
	drive  *replicate.Drive // nil: the node stores no files
	wake   chan struct{}
	ctx    context.Context // ends with Close
	cancel context.CancelFunc
	work   sync.WaitGroup
	newest atomic.Pointer[nostr.Box] // the box whose relays are shown to the user

	mu    sync.Mutex
	state state

	// Only the chat's goroutine uses these.
	written       uint64 // this device's last sequence number
	reconnectedAt time.Time
	reportedUntil int64           // the position that the chat's server was last told
	vouched       mailbox.Servers // the last result of Offers.Endpoints
	hasStarted    bool            // the courier's goroutine
	originChecks  map[demes.DeviceID]originCheck

	// Only the courier's goroutine uses these.
	boxes     []*openBox // of the chat, oldest first
	invites   *openBox
	awaitedAt time.Time // since when the chat waits for the join requests; zero: it does not
	reported  readStatus
	hasMoved  bool // the positions have changed since the chat was told
	isCutOff  bool // as last reported: no relay of the newest box answers
	slipPosts [mailbox.Lanes]slipPost
	busy      bool               // a background task waits for the rate limit, or posts
	hurry     context.CancelFunc // ends the low priority of that task; may be nil
	results   chan func()        // the continuations of that task and of a file letter's post, to run when they have ended
	files     *fileMail          // nil without a drive
	timer     *time.Timer        // wakes the courier for files
}

// state is the courier's cached copy of its chat's mailbox state.
type state struct {
	plan    mailbox.Plan
	relays  []string
	spares  []string
	due     bool
	hasNews bool                         // a letter is due, and the user's own new message or removal waits
	slips   [mailbox.Lanes]*mailbox.Slip // the next of each lane

	isEnabled    bool
	allowsPublic bool // the user's consent
	hasNoBudget  bool // nothing goes to a public relay
}

// hasMailbox reports whether the chat has relays that this device uses.
func (s state) hasMailbox() bool { return len(s.relays) > 0 && len(s.plan.Boxes) > 0 }

type readStatus struct {
	version  uint64
	read     bool
	requests bool // the boxes of invites are read too
}

// openBox is a mailbox that is open for reading at its relays.
type openBox struct {
	mailbox.Box
	mail     *nostr.Box
	caughtUp bool
	stop     context.CancelFunc
	own      ownMarks
}

// Courier returns a new worker that exchanges a chat's messages with the chat's Nostr relays. The chat's goroutine
// must call the worker's Prepare and Update methods before and after each event loop iteration, and Close on exit.
// drive is nil if the node stores no files.
func (ms *Mailboxes) Courier(id demes.ChatID, call Call, drive *replicate.Drive) *Courier {
	ctx, cancel := context.WithCancel(context.Background())
	return &Courier{
		ms: ms, id: id, call: call, drive: drive, ctx: ctx, cancel: cancel,
		wake: make(chan struct{}, 1), results: make(chan func(), 2), originChecks: map[demes.DeviceID]originCheck{},
	}
}

// Prepare notifies the chat of the known servers, and whether it may use its relays. The chat's goroutine calls
// it before each iteration of its event loop.
func (co *Courier) Prepare(c *chat.Chat, now demes.Now) {
	vouched := c.Servers().Endpoints()
	co.ms.keepers.set(claimSource{chat: c.Facts().ChatID()}, keeperClaim{vouched, demes.SortedDevices(c.Facts().State().Keepers)})
	if !slices.Equal(vouched, co.vouched) {
		if len(co.vouched) > 0 { // a replacement has opened the mailbox again
			co.ms.NetworkChanged()
		}
		co.vouched = vouched
		co.ms.addServers(vouched)
	}
	c.At(now).Mailbox().Boxes().SetServers(co.ms.knownServers())
	c.Mailbox().SetEnabled(co.isEnabled(c), co.ms.cfg.CopyID)
}

// isEnabled reports whether this device may use the chat's mailbox.
func (co *Courier) isEnabled(c *chat.Chat) bool {
	return co.ms.Allowed() || co.ms.cfg.Possible && c.Mailbox().UsesServer()
}

// NeedsPrepare reports whether the chat has gained a server, or moved to or from one, since the last call of Prepare.
func (co *Courier) NeedsPrepare(c *chat.Chat) bool {
	return c.Mailbox().Boxes().IsEnabled() != co.isEnabled(c) || !slices.Equal(c.Servers().Endpoints(), co.vouched)
}

// Update refreshes the Courier's cached copy of the chat's state, such as which relays to use and whether a post
// is due. If there is new work, it starts or wakes the Courier's goroutine. The chat calls Update after each
// iteration of its event loop.
func (co *Courier) Update(c *chat.Chat) {
	co.checkOrigins(c)
	m := c.Mailbox()
	if m.Boxes().Version() == 0 {
		return
	}
	co.mu.Lock()
	before, s := co.state, &co.state
	if s.plan.Version != m.Boxes().Version() {
		s.plan, s.relays, s.spares = m.Plan(), m.Boxes().Relays(), m.Boxes().Spares()
		s.hasNoBudget = m.Boxes().UsesOnlyServers()
	}
	s.isEnabled, s.allowsPublic = m.Boxes().IsEnabled(), co.ms.Allowed()
	s.due = m.Writer().IsDue()
	s.hasNews = s.due && m.Writer().HasUnpostedNews()
	for lane := range mailbox.Lanes {
		s.slips[lane] = m.Slips(lane).Next()
	}
	planChanged := s.plan.Version != before.plan.Version || s.allowsPublic != before.allowsPublic
	becameDue := s.due && !before.due || s.slips != before.slips
	gotNews := s.hasNews && !before.hasNews
	changed := planChanged || becameDue || gotNews
	hasMailbox, relays := s.hasMailbox(), s.relays
	co.mu.Unlock()
	co.reportToServer(m.Boxes(), relays)
	if planChanged && co.drive != nil {
		co.drive.SetMailbox(co.id, hasMailbox)
	}
	if !co.hasStarted {
		co.start()
	}
	if last := c.Outbox().LastOwn(); last != co.written { // a new message should not wait out a backoff of minutes
		co.written = last
		if len(before.plan.Boxes) > 0 && !c.Facts().Mail().Open && time.Since(co.reconnectedAt) > reconnectInterval {
			co.reconnectedAt = time.Now()
			co.ms.NetworkChanged()
		}
	}
	if changed {
		co.signal()
	}
}

func (co *Courier) signal() {
	select {
	case co.wake <- struct{}{}:
	default:
	}
}

// snapshot returns a copy of the chat state that Update last cached, such as the chat's relays and whether a post
// is due. It is safe for concurrent use.
func (co *Courier) snapshot() state {
	co.mu.Lock()
	defer co.mu.Unlock()
	return co.state
}

func (co *Courier) start() {
	co.hasStarted = true
	co.ms.mu.Lock()
	co.ms.couriers[co.id] = co
	co.ms.mu.Unlock()
	co.work.Go(func() { co.run(co.ctx) })
}

// Close stops the goroutines that read and post the chat's relay messages, and waits for them to exit.
func (co *Courier) Close() {
	co.cancel()
	co.work.Wait()
	co.ms.mu.Lock()
	defer co.ms.mu.Unlock()
	if co.ms.couriers[co.id] == co {
		delete(co.ms.couriers, co.id)
	}
}

// do runs the given function in the chat's goroutine, and returns once its changes are persisted.
func (co *Courier) do(ctx context.Context, what func(c *chat.Chat)) error {
	return co.call(ctx, func(c *chat.Chat, now demes.Now) error {
		what(c.At(now))
		return nil
	}, func(c *chat.Chat) error {
		co.Update(c)
		return nil
	})
}

// doWithRetry runs the given function in the chat's goroutine, retrying every callRetryDelay until its changes are
// persisted. It returns false if ctx is canceled first.
func (co *Courier) doWithRetry(ctx context.Context, what func(c *chat.Chat)) bool {
	for co.do(ctx, what) != nil {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(callRetryDelay):
		}
	}
	return true
}

func (co *Courier) run(ctx context.Context) {
	defer co.applyPlan(ctx, mailbox.Plan{})
	co.timer = time.NewTimer(0)
	defer co.timer.Stop()
	if co.drive != nil {
		co.startFiles(ctx)
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-co.wake:
		case then := <-co.results:
			then()
		case <-co.timer.C:
		}
		plan := co.snapshot().plan
		co.applyPlan(ctx, plan)
		co.reportCutOff(ctx)
		co.deliverLetters(ctx, plan.Version)
		co.reviewFiles(ctx)
		co.reportPositions(ctx)
		co.postSlips(ctx)
		co.postNext(ctx)
	}
}

// applyPlan opens and closes the chat's mailboxes (message queues at Nostr relays) to match the given plan, which
// lists the mailboxes to read.
func (co *Courier) applyPlan(ctx context.Context, plan mailbox.Plan) {
	old := co.boxes
	co.boxes = nil
	for _, want := range plan.Boxes {
		var was *openBox
		if at := slices.IndexFunc(old, func(b *openBox) bool { return b.ID == want.ID }); at >= 0 {
			was, want.Cursor = old[at], old[at].Cursor
			old = slices.Delete(old, at, at+1)
		}
		co.boxes = append(co.boxes, co.reopen(ctx, was, want))
	}
	for _, b := range old {
		co.reopen(ctx, b, mailbox.Box{})
	}
	co.invites = co.reopen(ctx, co.invites, plan.Invites)
	if n := len(co.boxes); n > 0 {
		co.newest.Store(co.boxes[n-1].mail)
	} else {
		co.newest.Store(nil)
	}
}

// reopen replaces an open mailbox (message queue at Nostr relays) with one that has the given configuration. If
// the configuration is unchanged, it returns the old mailbox, which may be nil.
func (co *Courier) reopen(ctx context.Context, old *openBox, config mailbox.Box) *openBox {
	config.Relays, config.Spares = co.ms.permitted(config.Relays), co.ms.permitted(config.Spares)
	sameRelays := old != nil && slices.Equal(old.Relays, config.Relays) && slices.Equal(old.Spares, config.Spares)
	if sameRelays && slices.Equal(old.Secrets, config.Secrets) && slices.Equal(old.Personal, config.Personal) {
		return old
	}
	// This closes the old mailbox. The result is nil if config has no secrets.
	return co.replace(ctx, old, config)
}

func (co *Courier) replace(ctx context.Context, was *openBox, want mailbox.Box) *openBox {
	if was != nil { // close it last, so that the connections and their backoff state survive
		defer was.mail.Close()
		was.stop()
	}
	if len(want.Secrets) == 0 {
		return nil
	}
	secrets := secretsOf(want.Secrets, want.Annexes, want.Personal)
	b := &openBox{Box: want, mail: co.ms.open(want.Relays, secrets, want.Cursor, want.Spares...)}
	b.resume(was)
	ctx, b.stop = context.WithCancel(ctx)
	co.work.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-b.mail.Updates():
				co.signal()
			}
		}
	})
	return b
}

func secretsOf(lists ...[]demes.Hash) (all []nostr.Secret) {
	for _, s := range slices.Concat(lists...) {
		all = append(all, nostr.Secret(s))
	}
	return all
}

// reportCutOff notifies the chat when all relays of its newest box have failed, and when one works again.
func (co *Courier) reportCutOff(ctx context.Context) {
	box := co.newest.Load()
	isCutOff := box != nil && !slices.ContainsFunc(box.States(), mayDeliver)
	if isCutOff != co.isCutOff && co.doWithRetry(ctx, func(c *chat.Chat) { c.Mailbox().SetUnreachable(isCutOff) }) {
		co.isCutOff = isCutOff
	}
}

// deliverLetters hands the chat the letters (messages) newly received from Nostr relays, and notifies the chat
// whether it has caught up with the relays. The version argument identifies the relay configuration that is being
// read.
func (co *Courier) deliverLetters(ctx context.Context, version uint64) {
	now := readStatus{version: version, read: len(co.boxes) > 0}
	for i, b := range co.boxes {
		batch := b.mail.Drain()
		co.hasMoved = co.hasMoved || len(batch.Letters) > 0
		if !co.recordOwn(ctx, b, batch) || !co.applyBatch(ctx, b, batch.Letters) {
			return
		}
		if b.caughtUp && !batch.CaughtUp && i == len(co.boxes)-1 {
			co.recheck(ctx, b)
		}
		b.Cursor, b.caughtUp = batch.Cursor, batch.CaughtUp
		if now.read && !b.caughtUp {
			isOld := i < len(co.boxes)-1
			now.read = isOld && !slices.ContainsFunc(b.mail.States(), mayDeliver)
		}
	}
	if now.read && co.files != nil {
		co.files.at().CheckForLoss()
		co.saveFiles() // before the chat posts a letter, which would hide the loss
	}
	now.requests = co.deliverRequests(ctx)
	if now != co.reported && co.snapshot().plan.Version == version && !co.awaitsRequests(now) {
		co.reportRead(ctx, now)
	}
}

// deliverRequests hands the chat the letters from the boxes of its invites, and reports whether that was all.
func (co *Courier) deliverRequests(ctx context.Context) (caughtUp bool) {
	if co.invites == nil {
		return false
	}
	batch := co.invites.mail.Drain()
	for _, l := range batch.Letters {
		if body, from, err := wire.OpenLetter(l.Body, co.id); err == nil && len(body.GetJoin().GetRevocations()) > 0 {
			co.ms.cfg.OnRevocations(from, body.GetJoin().GetRevocations())
		}
	}
	step := func(c *chat.Chat) {
		c.Mailbox().JoinBoxes().SetRead(co.reported.requests) // a response may be in the next batch
		for _, l := range batch.Letters {
			c.Mailbox().JoinBoxes().Step(l.Body, demes.Hash(l.Secret), timing.Wall(l.WrittenAt().UnixMilli()))
		}
	}
	co.invites.Cursor, co.hasMoved = batch.Cursor, co.hasMoved || len(batch.Letters) > 0
	co.reported.requests = co.reported.requests && (batch.CaughtUp || len(batch.Letters) == 0)
	return (len(batch.Letters) == 0 || co.doWithRetry(ctx, step)) && batch.CaughtUp
}

// awaitsRequests reports whether to put off telling the chat that its letters are read. It then makes a commit at once,
// which should take the guests too.
func (co *Courier) awaitsRequests(now readStatus) bool {
	isReadable := func(s nostr.RelayState) bool { return s.State == nostr.Ready }
	lacksOnlyRequests := now.read && !now.requests && co.invites != nil
	if !lacksOnlyRequests || !slices.ContainsFunc(co.invites.mail.States(), isReadable) {
		co.awaitedAt = time.Time{}
		return false
	}
	if co.awaitedAt.IsZero() {
		co.awaitedAt = time.Now()
		time.AfterFunc(requestsTimeout, co.signal)
	}
	return time.Since(co.awaitedAt) < requestsTimeout
}

// reportRead tells the chat which of its boxes are read.
func (co *Courier) reportRead(ctx context.Context, status readStatus) {
	report := func(c *chat.Chat) {
		if at := co.relayTime(); !at.IsZero() {
			c.Mailbox().SetRelayTime(at.UnixMilli())
		}
		c.Mailbox().SetRead(status.version, status.read)
		c.Mailbox().JoinBoxes().SetRead(status.requests)
	}
	if co.doWithRetry(ctx, report) {
		co.reported, co.hasMoved = status, true
	}
}

// applyBatch applies what was read from a box. Revocations go first, so that nothing is encrypted to a revoked device
// or accepted from it. It returns false if ctx is canceled first.
func (co *Courier) applyBatch(ctx context.Context, b *openBox, batch []nostr.Letter) bool {
	var letters, personal [][]byte
	for _, l := range batch {
		if from, revocations := wire.RevocationsIn(l.Body); len(revocations) > 0 {
			co.ms.cfg.OnRevocations(from, revocations)
		}
		if slices.Contains(b.Personal, demes.Hash(l.Secret)) {
			personal = append(personal, l.Body)
		} else {
			letters = append(letters, l.Body)
		}
	}
	if !co.applyLetters(ctx, letters) {
		return false
	}
	return len(personal) == 0 || co.doWithRetry(ctx, func(c *chat.Chat) { c.Mailbox().StepPersonal(personal) })
}

// applyLetters passes received letters to the chat, and then applies the file letters among them. It returns false
// if ctx is canceled first.
func (co *Courier) applyLetters(ctx context.Context, letters [][]byte) bool {
	letters, files := parts.Split(co.id, letters)
	if len(letters) > 0 && !co.doWithRetry(ctx, func(c *chat.Chat) { c.Mailbox().Step(letters) }) {
		return false
	}
	for _, l := range files {
		if co.files != nil {
			co.files.at().Step(l)
		}
	}
	return true
}

func mayDeliver(s nostr.RelayState) bool {
	return s.State != nostr.Refused && s.State != nostr.Unreachable
}
