package api

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
)

// ChatPath names a chat in a path. Embedded types are exported for huma, which
// looks at no others.
type ChatPath struct {
	Chat string `path:"chat" maxLength:"256" doc:"The chat's id."`
}

// MemberPath names a device in a chat in a path.
type MemberPath struct {
	Chat   string `path:"chat" maxLength:"256" doc:"The chat's id."`
	Device string `path:"device" maxLength:"256" doc:"The device's id."`
}

func (s *Server) registerChats() {
	register(s, call("list-chats", http.MethodGet, "/chats", http.StatusOK, "All chats of this node"), listChats)
	register(s, call("found-chat", http.MethodPost, "/chats", http.StatusCreated, "Create a chat. This user is its founder and first host"), foundChat)
	register(s, call("get-chat", http.MethodGet, "/chats/{chat}", http.StatusOK, "One chat"), getChat)
	register(s, call("start-chat", http.MethodPost, "/chats/{chat}/start", http.StatusAccepted, "Start a chat that is in its lobby. Only the founder can do that. The founder's first call also succeeds in a chat that needs no start"), s.startChat)
	register(s, call("leave-chat", http.MethodPost, "/chats/{chat}/leave", http.StatusAccepted, "Leave a chat"),
		onChat((*node.Node).LeaveChat))
	registerLong(s, call("delete-chat", http.MethodDelete, "/chats/{chat}", http.StatusAccepted, "Delete a chat from this device, after leaving it if need be. Its messages and files are gone when the call returns. The other members keep theirs"),
		onChat((*node.Node).DeleteChat))
	register(s, call("say-typing", http.MethodPost, "/chats/{chat}/typing", http.StatusAccepted, "Tell the other members that the user is typing"),
		onChat((*node.Node).Typing))
	register(s, call("mark-read", http.MethodPost, "/chats/{chat}/read", http.StatusAccepted, "Tell the other members up to which message the user has read"), markRead)
	register(s, call("set-desk", http.MethodPatch, "/chats/{chat}/desk", http.StatusOK, "Save a draft, choose the notifications of a chat, pin it or archive it"), setDesk)
	register(s, call("make-invite", http.MethodPost, "/chats/{chat}/invites", http.StatusCreated, "Create an invite link"), makeInvite)
	s.registerInvites()
	s.registerChanges()
	register(s, call("add-people", http.MethodPost, "/chats/{chat}/members", http.StatusAccepted, "Add people who share another chat with this user. They join by themselves when they are online"), addPeople)
	register(s, call("decide-knock", http.MethodPost, "/chats/{chat}/knocks/{device}", http.StatusAccepted, "Admit or refuse a person who asks to join"), decideKnock)
	register(s, call("hand-over", http.MethodPost, "/chats/{chat}/handover", http.StatusAccepted, "Let another member host the chat, or the next one in line"), handOver)
	register(s, call("continue-chat", http.MethodPost, "/chats/{chat}/continue", http.StatusAccepted, "Continue a chat without members who are gone for good, or without a host at which nothing gets through. The chat's can_continue names them"), continueChat)
	register(s, call("join-them", http.MethodPost, "/chats/{chat}/join-them", http.StatusAccepted, "Join the members who go on in another copy of a chat, when its apart.step is confirm. This device cannot check what they say about who is in the chat"),
		onChat((*node.Node).JoinThem))
	register(s, call("remove-member", http.MethodDelete, "/chats/{chat}/members/{device}", http.StatusAccepted, "Remove a member with all their devices. This cancels all open invite links of the chat"), removeMember)
}

// onChat makes a handler of a method of the node that needs only a chat.
func onChat(act func(*node.Node, context.Context, demes.ChatID) error) func(context.Context, *node.Node, *ChatPath) (*empty, error) {
	return func(ctx context.Context, n *node.Node, in *ChatPath) (*empty, error) {
		id, err := chatID(in.Chat)
		if err != nil {
			return nil, err
		}
		return done(act(n, ctx, id))
	}
}

// whole fills a chat's deprecated fields, and its lists, so that no answer says null for a list.
func whole(chat demes.ChatView) demes.ChatView {
	chat.Members = list(chat.Members)
	chat.Succession = list(chat.Succession)
	chat.Latency.Devices = list(chat.Latency.Devices)
	chat.Latency.RTTms = list(chat.Latency.RTTms)
	if chat.Apart != nil {
		apart := *chat.Apart // the node shares its view with other callers
		apart.People = list(apart.People)
		chat.Apart = &apart
	}
	if chat.Desk.Notify == "" { // of a chat that could not be opened
		chat.Desk.Notify = demes.NotifyAll
	}
	return withDeprecated(chat)
}

type chatsOutput struct {
	Chats     []demes.ChatView `json:"chats"`
	Returning []demes.JoinView `json:"returning" doc:"The chats that this new device is still rejoining."`
}

func listChats(ctx context.Context, n *node.Node, _ *empty) (*answer[chatsOutput], error) {
	chats, err := n.Chats(ctx)
	out := chatsOutput{Chats: make([]demes.ChatView, 0, len(chats)), Returning: list(n.Returns(ctx))}
	for _, chat := range chats {
		out.Chats = append(out.Chats, whole(chat))
	}
	return answered(out, err)
}

type foundInput struct {
	Body struct {
		Title string   `json:"title,omitempty" doc:"One line, at most 100 characters. With people, it can be empty: then the chat has their names."`
		Lobby bool     `json:"lobby,omitempty" doc:"Wait in a lobby until the founder starts the chat. Without it, the founder can write at once."`
		With  []string `json:"with,omitempty" maxItems:"64" doc:"The accounts of people who share another chat with this user. They join by themselves when they are online."`
		Notes bool     `json:"notes,omitempty" doc:"Open the user's notes to self, a chat of their own devices alone. It is created if there is none. Not with other fields."`
	}
}

func foundChat(ctx context.Context, n *node.Node, in *foundInput) (*answer[demes.ChatView], error) {
	if in.Body.Notes {
		if in.Body.Title != "" || in.Body.Lobby || len(in.Body.With) > 0 {
			return nil, demes.Problem(demes.CodeBadInput, "Notes to self have no title, lobby or other people", "Leave those out, or create a chat instead.")
		}
		chat, err := n.Notes(ctx)
		return answered(whole(chat), err)
	}
	people, err := accountIDs(in.Body.With)
	if err != nil {
		return nil, err
	}
	title := in.Body.Title
	if title != "" || len(people) == 0 {
		if title, err = line("title", title, demes.MaxTitle); err != nil {
			return nil, err
		}
	}
	if len(people) > 0 {
		chat, err := n.Message(ctx, title, people)
		return answered(whole(chat), err)
	}
	found := n.FoundLive
	if in.Body.Lobby {
		found = n.FoundChat
	}
	chat, err := found(ctx, title)
	return answered(whole(chat), err)
}

func getChat(ctx context.Context, n *node.Node, in *ChatPath) (*answer[demes.ChatView], error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	chat, err := n.Chat(ctx, id)
	return answered(whole(chat), err)
}

// startChat starts a lobby. A program may also start the chat that it has created without one,
// so only the founder's second call is told that the chat has started.
func (s *Server) startChat(ctx context.Context, n *node.Node, in *ChatPath) (*empty, error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	err = n.StartChat(ctx, id)
	if err == nil {
		s.started.Store(id, true)
	}
	if !errors.Is(err, &demes.Error{Code: demes.CodeWrongPhase}) {
		return done(err)
	}
	if chat, unknown := n.Chat(ctx, id); unknown != nil || chat.Phase != demes.PhaseLive || chat.Me != chat.Founder {
		return nil, err
	}
	if _, again := s.started.LoadOrStore(id, true); again {
		return nil, err
	}
	return done(nil)
}

type readInput struct {
	ChatPath
	Body struct {
		Position uint64 `json:"position" doc:"The last position that the user has seen; 0 if message says it."`
		Message  string `json:"message,omitempty" doc:"The id of the last message that the user has seen. It need not have a position yet. All that are listed before it count as read too."`
	}
}

func markRead(ctx context.Context, n *node.Node, in *readInput) (*empty, error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	if in.Body.Message == "" {
		return done(n.MarkRead(ctx, id, in.Body.Position))
	}
	message, err := demes.ParseEventID(in.Body.Message)
	if err != nil {
		return nil, demes.Problem(demes.CodeUnknownMessage, "There is no such message", "Open the chat again.")
	}
	return done(n.MarkReadThrough(ctx, id, in.Body.Position, &message))
}

type deskInput struct {
	ChatPath
	Body struct {
		Draft        *string            `json:"draft,omitempty" doc:"The text that is typed but not sent. Empty removes the draft."`
		Notify       *demes.NotifyLevel `json:"notify,omitempty" enum:"all,mentions,none"`
		MutedUntil   *futureTime        `json:"muted_until,omitempty" doc:"No notifications until then. A time in the past turns them on again."`
		Pinned       *bool              `json:"pinned,omitempty" doc:"Whether the chat is at the top of the list. Pinning a chat takes it out of the archive."`
		Archived     *bool              `json:"archived,omitempty" doc:"Whether the chat is in the archive. Its next notification moves it back to the list."`
		MarkedUnread *bool              `json:"marked_unread,omitempty" doc:"Whether the chat is marked as unread. Read receipts stay. The mark ends when the read position moves on."`
	}
}

func setDesk(ctx context.Context, n *node.Node, in *deskInput) (*answer[demes.DeskView], error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	if draft := in.Body.Draft; draft != nil && len(*draft) > 2*demes.MaxText {
		return nil, badField("body.draft", "is longer than two messages")
	}
	b := in.Body
	return answered(n.SetDesk(ctx, id, demes.DeskChange{
		Draft: b.Draft, Notify: b.Notify, MutedUntil: b.MutedUntil.orNil(), Pinned: b.Pinned, Archived: b.Archived, MarkedUnread: b.MarkedUnread,
	}))
}

type inviteInput struct {
	ChatPath
	Body *struct {
		Uses      int  `json:"uses,omitempty" minimum:"1" maximum:"10000" doc:"How many people can join with it. Default: 10."`
		ExpiresIn int  `json:"expires_in_s,omitempty" minimum:"1" maximum:"31536000" doc:"Seconds until it stops working. Default: 7 days."`
		History   bool `json:"history,omitempty" doc:"People who join with it can see earlier messages."`
		Keeper    bool `json:"keeper,omitempty" doc:"Only one keeper can join with it, within 7 days. The other fields have no effect then."`
	}
}

func makeInvite(ctx context.Context, n *node.Node, in *inviteInput) (*answer[demes.InviteView], error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	if in.Body != nil && in.Body.Keeper {
		link, expires, err := n.InviteKeeper(ctx, id)
		return answered(chatInviteView(n, link, expires), err)
	}
	var uses, seconds int
	history := false
	if in.Body != nil {
		uses, seconds, history = in.Body.Uses, in.Body.ExpiresIn, in.Body.History
	}
	link, expires, err := n.Invite(ctx, id, uses, time.Duration(seconds)*time.Second, history)
	return answered(chatInviteView(n, link, expires), err)
}

// inviteView shows a link with its QR code. A link that no QR code can hold is still good.
func inviteView(link string, expires time.Time) demes.InviteView {
	svg, _ := QRSVG(link)
	return demes.InviteView{Link: link, QRSVG: svg, ExpiresAt: expires.UTC()}
}

type peopleInput struct {
	ChatPath
	Body struct {
		Accounts []string `json:"accounts" minItems:"1" maxItems:"64" doc:"People who share another chat with this user."`
		History  bool     `json:"history,omitempty" doc:"They can see earlier messages."`
	}
}

func addPeople(ctx context.Context, n *node.Node, in *peopleInput) (*empty, error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	people, err := accountIDs(in.Body.Accounts)
	if err != nil {
		return nil, err
	}
	return done(n.AddPeople(ctx, id, people, in.Body.History))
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

func decideKnock(ctx context.Context, n *node.Node, in *knockInput) (*empty, error) {
	chat, device, err := memberOf(in.MemberPath)
	if err != nil {
		return nil, err
	}
	return done(n.DecideKnock(ctx, chat, device, in.Body.Admit))
}

type handoverInput struct {
	ChatPath
	Body *struct {
		Device string `json:"device,omitempty" maxLength:"256" doc:"The device that is to host. Default: the next one in line."`
	}
}

func handOver(ctx context.Context, n *node.Node, in *handoverInput) (*empty, error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	if in.Body == nil || in.Body.Device == "" {
		return done(n.Handover(ctx, id, nil))
	}
	device, err := deviceID(in.Body.Device)
	if err != nil {
		return nil, err
	}
	return done(n.Handover(ctx, id, &device))
}

type continueInput struct {
	ChatPath
	Body *struct {
		Without []string `json:"without,omitempty" maxItems:"1024" doc:"The devices that are gone. Default: all that the chat is waiting for."`
	}
}

type continueOutput struct {
	Chat string `json:"chat" doc:"The id of the chat that continues."`
}

func continueChat(ctx context.Context, n *node.Node, in *continueInput) (*answer[continueOutput], error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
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
	return answered(continueOutput{Chat: id.String()}, n.ContinueChat(ctx, id, without))
}

func removeMember(ctx context.Context, n *node.Node, in *MemberPath) (*empty, error) {
	chat, device, err := memberOf(*in)
	if err != nil {
		return nil, err
	}
	return done(n.RemoveMember(ctx, chat, device))
}
