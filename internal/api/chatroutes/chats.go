// Package chatroutes has the operations on chats, messages and files, with one file for each feature.
// They use only the node.
package chatroutes

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/admission"
	"github.com/demes-chat/demes/internal/node/ops"
)

// Register adds all operations on chats.
func Register(r *route.Registry) {
	registerChats(r)
	registerAnew(r)
	registerInvites(r)
	registerChanges(r)
	registerConsent(r)
	registerMessages(r)
	registerThreads(r)
	registerFiles(r)
	registerImports(r)
	registerPast(r)
	registerScheduled(r)
	registerLinks(r)
	registerAmends(r)
	registerSearch(r)
	registerStars(r)
	registerPolls(r)
	registerExport(r)
	registerSettings(r)
	registerMailbox(r)
	registerServer(r)
	registerPins(r)
	registerPictures(r)
	registerTrace(r)
	registerReceipts(r)
	registerJoins(r)
	registerSafety(r)
}

// MemberPath names a device in a chat in a path.
type MemberPath struct {
	Chat   string `path:"chat" maxLength:"256" doc:"The chat's id."`
	Device string `path:"device" maxLength:"256" doc:"The device's id."`
}

func registerChats(r *route.Registry) {
	route.Register(r, route.Operation("list-chats", http.MethodGet, "/chats", http.StatusOK, "All chats of this node"), listChats)
	route.Register(r, route.Operation("found-chat", http.MethodPost, "/chats", http.StatusCreated, "Create a chat. This user is its founder and first host"), foundChat)
	route.Register(r, route.Operation("get-chat", http.MethodGet, "/chats/{chat}", http.StatusOK, "One chat"), getChat)
	route.Register(r, route.Operation("start-chat", http.MethodPost, "/chats/{chat}/start", http.StatusAccepted, "Start a chat that is in its lobby. Only the founder can do that. The founder's first call also succeeds in a chat that needs no start"), new(starter).startChat)
	route.Register(r, route.Operation("leave-chat", http.MethodPost, "/chats/{chat}/leave", http.StatusAccepted, "Leave a chat"),
		onChat((*node.Node).LeaveChat))
	route.RegisterLong(r, route.Operation("delete-chat", http.MethodDelete, "/chats/{chat}", http.StatusAccepted, "Delete a chat from this device, after leaving it if need be. Its messages and files are gone when the call returns. The other members keep theirs"),
		deleteChat)
	route.Register(r, route.Operation("say-typing", http.MethodPost, "/chats/{chat}/typing", http.StatusAccepted, "Tell the other members that the user is typing"),
		onChat((*node.Node).Typing))
	route.Register(r, route.Operation("watch-chat", http.MethodPost, "/chats/{chat}/watch", http.StatusAccepted,
		"Say that the user looks at the chat: for 25 seconds, a failure of its host is noticed sooner. Repeat it every 10 seconds"), onChat((*node.Node).WatchChat))
	route.Register(r, route.Operation("mark-read", http.MethodPost, "/chats/{chat}/read", http.StatusAccepted, "Tell the other members up to which message the user has read"), markRead)
	route.Register(r, route.Operation("set-desk", http.MethodPatch, "/chats/{chat}/desk", http.StatusOK, "Save a draft, choose the notifications of a chat, pin it or archive it"), setPrefs)
	route.Register(r, route.Operation("make-invite", http.MethodPost, "/chats/{chat}/invites", http.StatusCreated, "Create an invite link"), makeInvite)
	route.Register(r, route.Operation("add-people", http.MethodPost, "/chats/{chat}/members", http.StatusAccepted, "Add people who share another chat with this user. They join by themselves when they are online"), addPeople)
	route.Register(r, route.Operation("decide-knock", http.MethodPost, "/chats/{chat}/knocks/{device}", http.StatusAccepted, "Admit or refuse a person who asks to join"), decideKnock)
	route.Register(r, route.Operation("hand-over", http.MethodPost, "/chats/{chat}/handover", http.StatusAccepted, "Let another member host the chat, or the next one in line"), handOver)
	route.Register(r, route.Operation("continue-chat", http.MethodPost, "/chats/{chat}/continue", http.StatusAccepted, "Continue a chat without members who are gone for good, or without a host at which nothing gets through. The chat's can_continue names them"), continueChat)
	route.Register(r, route.Operation("join-them", http.MethodPost, "/chats/{chat}/join-them", http.StatusAccepted, "Join the members who go on in another copy of a chat, when its apart.step is confirm. This device cannot check what they say about who is in the chat"), joinThem)
	route.Register(r, route.Operation("remove-member", http.MethodDelete, "/chats/{chat}/members/{device}", http.StatusAccepted, "Remove a member with all their devices. This cancels all open invite links of the chat"), removeMember)
}

// onChat makes a handler of a method of the node that needs only a chat.
func onChat(act func(*node.Node, context.Context, demes.ChatID) error) func(context.Context, *node.Node, *route.ChatPath) (*route.Empty, error) {
	return func(ctx context.Context, n *node.Node, in *route.ChatPath) (*route.Empty, error) {
		return route.Done(act(n, ctx, in.ChatID()))
	}
}

type deleteChatInput struct {
	route.ChatPath
	Discard bool `query:"discard" doc:"Also if the user has sent a message or file that nobody else has yet. It is then lost. Without this, such a chat is refused with undelivered."`
}

func deleteChat(ctx context.Context, n *node.Node, in *deleteChatInput) (*route.Empty, error) {
	if !in.Discard {
		if err := n.CheckDelivered(ctx, in.ChatID()); err != nil {
			return nil, err
		}
	}
	return route.Done(n.DeleteChat(ctx, in.ChatID()))
}

type chatsOutput struct {
	Chats     []demes.ChatView `json:"chats"`
	Returning []demes.JoinView `json:"returning" doc:"The chats that this new device is still rejoining."`
	Offered   []demes.JoinView `json:"offered,omitempty" doc:"The private chats that others have begun with the user, and that this device is still joining."`
}

func listChats(ctx context.Context, n *node.Node, _ *route.Empty) (*route.Answer[chatsOutput], error) {
	chats, err := n.Chats(ctx)
	out := chatsOutput{Chats: make([]demes.ChatView, 0, len(chats)), Returning: route.List(n.Returns(ctx)), Offered: n.OfferedChats()}
	for _, chat := range chats {
		out.Chats = append(out.Chats, route.WholeChat(chat))
	}
	return route.Answered(out, err)
}

type foundInput struct {
	Body struct {
		Title   string   `json:"title,omitempty" doc:"One line, at most 100 characters. With people, it can be empty: then the chat has their names."`
		Lobby   bool     `json:"lobby,omitempty" doc:"Wait in a lobby until the founder starts the chat. Without it, the founder can write at once."`
		With    []string `json:"with,omitempty" maxItems:"64" doc:"The accounts of people who share another chat with this user. They join by themselves when they are online. Without a title, one person whose own chat is still in offered gives wrong-phase: wait for that join, or cancel it."`
		Notes   bool     `json:"notes,omitempty" doc:"Open the user's notes to self, a chat of their own devices alone. It is created if there is none. Not with other fields."`
		History *bool    `json:"history,omitempty" doc:"The chat's setting: whoever joins later sees all earlier messages. Default: false."`

		NoServer bool `json:"no_server,omitempty" doc:"Do not add the server to which the user has agreed for new chats."`
	}
}

func foundChat(ctx context.Context, n *node.Node, in *foundInput) (*route.Answer[demes.ChatView], error) {
	if in.Body.Notes {
		isForOthers := in.Body.Lobby || len(in.Body.With) > 0 || in.Body.History != nil
		if in.Body.Title != "" || isForOthers {
			return nil, demes.Problem(demes.CodeBadInput, "Notes to self have no title, lobby or other people", "Leave those out, or create a chat instead.")
		}
		chat, err := n.Notes(ctx)
		return route.Answered(route.WholeChat(chat), err)
	}
	people, err := accountIDs(in.Body.With)
	if err != nil {
		return nil, err
	}
	title := in.Body.Title
	if title != "" || len(people) == 0 {
		if title, err = route.CleanLine("title", title, demes.MaxTitle); err != nil {
			return nil, err
		}
	}
	if title == "" && in.Body.History != nil { // a chat without a title may exist already
		return nil, problem.BadField("body.history", "needs a title")
	}
	var chat demes.ChatView
	switch {
	case len(people) > 0:
		chat, err = n.StartWith(ctx, title, people, !in.Body.NoServer)
	case in.Body.Lobby:
		chat, err = n.FoundChat(ctx, title)
	default:
		chat, err = n.FoundLive(ctx, title)
	}
	if err != nil {
		return nil, err
	}
	return configureFounded(ctx, n, in, chat)
}

// configureFounded gives a new chat its server and its setting.
func configureFounded(ctx context.Context, n *node.Node, in *foundInput, chat demes.ChatView) (_ *route.Answer[demes.ChatView], err error) {
	id, _ := demes.ParseChatID(chat.ID)              // the node wrote it
	if len(in.Body.With) == 0 && !in.Body.NoServer { // StartWith does that before it invites
		err = n.AddHomeServer(ctx, id)
	}
	if err == nil && in.Body.History != nil {
		err = n.SetSettings(ctx, id, demes.SettingsChange{History: in.Body.History})
	}
	if err != nil {
		return nil, err
	}
	chat, err = n.Chat(ctx, id)
	return route.Answered(route.WholeChat(chat), err)
}

func getChat(ctx context.Context, n *node.Node, in *route.ChatPath) (*route.Answer[demes.ChatView], error) {
	chat, err := n.Chat(ctx, in.ChatID())
	return route.Answered(route.WholeChat(chat), err)
}

// starter remembers the ids of this user's own chats for which start was called.
type starter struct{ started sync.Map }

// startChat starts a lobby. A program may also start the chat that it has created without one,
// so only the founder's second call is told that the chat has started.
func (s *starter) startChat(ctx context.Context, n *node.Node, in *route.ChatPath) (*route.Empty, error) {
	id := in.ChatID()
	err := n.StartChat(ctx, id)
	if err == nil {
		s.started.Store(id, true)
	}
	if !errors.Is(err, &demes.Error{Code: demes.CodeWrongPhase}) {
		return route.Done(err)
	}
	if chat, unknown := n.Chat(ctx, id); unknown != nil || chat.Phase != demes.PhaseLive || chat.Me != chat.Founder {
		return nil, err
	}
	if _, again := s.started.LoadOrStore(id, true); again {
		return nil, err
	}
	return route.Done(nil)
}

type readInput struct {
	route.ChatPath
	Body struct {
		Position uint64 `json:"position" doc:"The last position that the user has seen; 0 if message says it."`
		Message  string `json:"message,omitempty" doc:"The id of the last message that the user has seen. It need not have a position yet. All that are listed before it count as read too."`
	}
}

func markRead(ctx context.Context, n *node.Node, in *readInput) (*route.Empty, error) {
	if in.Body.Message == "" {
		return route.Done(n.MarkRead(ctx, in.ChatID(), in.Body.Position))
	}
	message, err := demes.ParseEventID(in.Body.Message)
	if err != nil {
		return nil, demes.Problem(demes.CodeUnknownMessage, "There is no such message", "Open the chat again.")
	}
	return route.Done(n.MarkReadThrough(ctx, in.ChatID(), in.Body.Position, &message))
}

type deskInput struct {
	route.ChatPath
	Body struct {
		Draft        *string            `json:"draft,omitempty" doc:"The text that is typed but not sent. Empty removes the draft."`
		Notify       *demes.NotifyLevel `json:"notify,omitempty" enum:"all,mentions,none"`
		MutedUntil   *futureTime        `json:"muted_until,omitempty" doc:"No notifications until then. A time in the past turns them on again."`
		Pinned       *bool              `json:"pinned,omitempty" doc:"Whether the chat is at the top of the list. Pinning a chat takes it out of the archive."`
		Archived     *bool              `json:"archived,omitempty" doc:"Whether the chat is in the archive. Its next notification moves it back to the list."`
		MarkedUnread *bool              `json:"marked_unread,omitempty" doc:"Whether the chat is marked as unread. Read receipts stay. The mark ends when the read position moves on."`
		Folder       *string            `json:"folder,omitempty" doc:"The name of its folder: one line of up to 40 characters. Empty takes it out."`
		PastName     *string            `json:"past_name,omitempty" maxLength:"100" doc:"A name in the imported messages, exactly as they have it. They are then shown as the user's own, on the user's devices. Empty: as their importers say."`
		AdminAsked   *bool              `json:"admin_asked,omitempty" doc:"Whether the user has answered the question about a second admin. It ends suggests_admin on all their devices."`
	}
}

func setPrefs(ctx context.Context, n *node.Node, in *deskInput) (*route.Answer[demes.DeskView], error) {
	if draft := in.Body.Draft; draft != nil && len(*draft) > 2*demes.MaxText {
		return nil, problem.BadField("body.draft", "is longer than two messages")
	}
	b := in.Body
	if b.Folder != nil && *b.Folder != "" {
		name, err := route.CleanLine("folder", *b.Folder, demes.MaxFolder)
		b.Folder = &name
		if err != nil {
			return nil, err
		}
	}
	return route.Answered(n.SetDesk(ctx, in.ChatID(), demes.DeskChange{
		Draft: b.Draft, Notify: b.Notify, MutedUntil: b.MutedUntil.orNil(), Pinned: b.Pinned, Archived: b.Archived, MarkedUnread: b.MarkedUnread, Folder: b.Folder,
		PastName: b.PastName, AdminAsked: b.AdminAsked,
	}))
}

type inviteInput struct {
	route.ChatPath
	Body *struct {
		Uses      int  `json:"uses,omitempty" minimum:"1" maximum:"10000" doc:"How many people can join with it. Default: 10."`
		ExpiresIn int  `json:"expires_in_s,omitempty" minimum:"1" maximum:"31536000" doc:"Seconds until it stops working. Default: 7 days."`
		Keeper    bool `json:"keeper,omitempty" doc:"Only one keeper can join with it, within 7 days. The other fields have no effect then."`

		Lasting  bool  `json:"lasting,omitempty" doc:"Answer with the group's one lasting link, and make it if there is none: for a year and 1,000 people. Only the founder and admins can."`
		Approval *bool `json:"approval,omitempty" doc:"With lasting: an admin has to approve each guest. Without approval, guests get no earlier messages. Default: as it is, and true for a new link. A change needs reset."`
		Reset    bool  `json:"reset,omitempty" doc:"With lasting: make a new link. The old one stops working."`
	}
}

func makeInvite(ctx context.Context, n *node.Node, in *inviteInput) (*route.Answer[demes.InviteView], error) {
	if in.Body != nil && in.Body.Keeper {
		link, expires, err := n.InviteKeeper(ctx, in.ChatID())
		return route.Answered(chatInviteView(n, link, "", expires), err)
	}
	var uses, seconds int
	if body := in.Body; body != nil {
		hasLimits, hasLastingOptions := body.Uses != 0 || body.ExpiresIn != 0, body.Approval != nil || body.Reset
		limitsLasting, misusesOptions := body.Lasting && hasLimits, !body.Lasting && hasLastingOptions
		if limitsLasting || misusesOptions {
			return nil, demes.Problem(demes.CodeBadInput, "These choices do not go together", "Only a lasting link has approval and can be reset. Its uses and time are fixed.")
		}
		if body.Lasting {
			link, err := n.InviteLasting(ctx, in.ChatID(), admission.LastingOptions{Approval: body.Approval, Reset: body.Reset})
			return answerLasting(ctx, n, in.ChatID(), link, err)
		}
		uses, seconds = in.Body.Uses, in.Body.ExpiresIn
	}
	link, expires, err := n.Invite(ctx, in.ChatID(), uses, time.Duration(seconds)*time.Second)
	return answerInvite(ctx, n, in.ChatID(), link, expires, err)
}

type peopleInput struct {
	route.ChatPath
	Body struct {
		Accounts []string `json:"accounts" minItems:"1" maxItems:"64" doc:"People who share another chat with this user."`
	}
}

func addPeople(ctx context.Context, n *node.Node, in *peopleInput) (*route.Empty, error) {
	people, err := accountIDs(in.Body.Accounts)
	if err != nil {
		return nil, err
	}
	return route.Done(n.AddPeople(ctx, in.ChatID(), people))
}

func accountIDs(texts []string) (out []demes.AccountID, err error) {
	for _, text := range texts {
		account, err := demes.ParseAccountID(text)
		if err != nil {
			return nil, demes.Problem(demes.CodeUnknownMember, "There is no such person", "Choose an account from a chat's list of members.")
		}
		out = append(out, account)
	}
	return out, nil
}

type knockInput struct {
	MemberPath
	Body struct {
		Admit bool `json:"admit"`
	}
}

func decideKnock(ctx context.Context, n *node.Node, in *knockInput) (*route.Empty, error) {
	chat, device, err := memberOf(in.MemberPath)
	if err != nil {
		return nil, err
	}
	return route.Done(n.DecideKnock(ctx, chat, device, in.Body.Admit))
}

type handoverInput struct {
	route.ChatPath
	Body *struct {
		Device string `json:"device,omitempty" maxLength:"256" doc:"The device that is to host. Default: the next one in line."`
		Stay   bool   `json:"stay,omitempty" doc:"For admins: the device is installed and stays on. It gets the only vote, and keeps it until an admin hands over again."`
	}
}

func handOver(ctx context.Context, n *node.Node, in *handoverInput) (*route.Empty, error) {
	if in.Body == nil || in.Body.Device == "" && !in.Body.Stay {
		return route.Done(n.Handover(ctx, in.ChatID(), nil))
	}
	device, err := deviceID(in.Body.Device)
	if err != nil {
		return nil, err
	}
	if in.Body.Stay {
		return route.Done(n.SetSteadyHost(ctx, in.ChatID(), device))
	}
	return route.Done(n.Handover(ctx, in.ChatID(), &device))
}

type joinThemInput struct {
	route.ChatPath
	Question string `query:"question" maxLength:"64" doc:"The apart.question that the user has read. The call fails if the chat now asks another. Default: whatever it asks."`
}

func joinThem(ctx context.Context, n *node.Node, in *joinThemInput) (*route.Empty, error) {
	return route.Done(n.JoinThemAsRead(ctx, in.ChatID(), in.Question))
}

type continueInput struct {
	route.ChatPath
	Body *struct {
		Without []string `json:"without,omitempty" maxItems:"1024" doc:"The devices that are gone. Default: all that the chat is waiting for."`
	}
}

type continueOutput struct {
	Chat string `json:"chat" doc:"The id of the chat that continues."`
}

func continueChat(ctx context.Context, n *node.Node, in *continueInput) (*route.Answer[continueOutput], error) {
	var without []demes.DeviceID
	if in.Body != nil {
		for _, text := range in.Body.Without {
			device, err := deviceID(text)
			if err != nil {
				return nil, err
			}
			without = append(without, device)
		}
	}
	return route.Answered(continueOutput{Chat: in.ChatID().String()}, n.ContinueChat(ctx, in.ChatID(), without))
}

type removeMemberInput struct {
	MemberPath
	DeleteMessages bool `query:"delete_messages" doc:"Also delete for everyone that person's messages which this device has."`
	Everywhere     bool `query:"everywhere" doc:"Do the same in the other groups from which this user may remove them."`
}

func removeMember(ctx context.Context, n *node.Node, in *removeMemberInput) (*route.Empty, error) {
	chat, device, err := memberOf(in.MemberPath)
	if err != nil {
		return nil, err
	}
	return route.Done(n.Expel(ctx, chat, device, ops.ExpelOptions{DeleteMessages: in.DeleteMessages, Everywhere: in.Everywhere}))
}

func registerChanges(r *route.Registry) {
	op := route.Operation("list-changes", http.MethodGet, "/chats/{chat}/changes", http.StatusOK, "Who joined, left or was removed, and what else was changed")
	op.Description = "The lines between the messages, oldest first, as far back as this device may see the chat. " +
		"Each stands after the message with its after_position. Ignore kinds that you do not know."
	route.Register(r, op, listChanges)
}

func listChanges(ctx context.Context, n *node.Node, in *route.ChatPath) (*route.Answer[demes.ChangesView], error) {
	changes, err := n.Changes(ctx, in.ChatID())
	return route.Answered(demes.ChangesView{Changes: route.List(changes)}, err)
}

func registerConsent(r *route.Registry) {
	route.Register(r, route.Operation("accept-chat", http.MethodPost, "/chats/{chat}/accept", http.StatusAccepted, "Accept a chat that is a request. Writing in it does the same"),
		onChat((*node.Node).AcceptChat))
	route.Register(r, route.Operation("list-blocked", http.MethodGet, "/blocked", http.StatusOK, "The people who are blocked"),
		func(ctx context.Context, n *node.Node, _ *route.Empty) (*route.Answer[blockedOutput], error) {
			return listBlocked(ctx, n)
		})
	route.Register(r, route.Operation("block", http.MethodPut, "/blocked/{account}", http.StatusOK,
		"Block a person. They cannot add the user to chats, and what they write in a chat of two is discarded. In groups it is shown, without notifications"), setBlocked(true))
	route.Register(r, route.Operation("unblock", http.MethodDelete, "/blocked/{account}", http.StatusOK, "Unblock a person. What was discarded does not come back"), setBlocked(false))
}

// PersonPath names a person in a path.
type PersonPath struct {
	Account string `path:"account" maxLength:"256" doc:"The person's account, as in a chat's list of members."`
}

type blockedOutput struct {
	Blocked []demes.BlockedView `json:"blocked"`
}

func listBlocked(ctx context.Context, n *node.Node) (*route.Answer[blockedOutput], error) {
	return route.Answered(blockedOutput{Blocked: route.List(n.Blocked(ctx))}, nil)
}

func setBlocked(blocked bool) func(context.Context, *node.Node, *PersonPath) (*route.Answer[blockedOutput], error) {
	return func(ctx context.Context, n *node.Node, in *PersonPath) (*route.Answer[blockedOutput], error) {
		people, err := accountIDs([]string{in.Account})
		if err == nil {
			err = n.SetBlocked(ctx, people[0], blocked)
		}
		if err != nil {
			return nil, err
		}
		return listBlocked(ctx, n)
	}
}
