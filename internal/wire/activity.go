package wire

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
)

// Limits of a poll: more options are no choice any more, and fit on no screen.
const (
	MaxOptions  = 30
	MaxOption   = 100 // characters of an option
	MaxQuestion = 500 // characters of a question
)

// ValidOption reports whether a text can be an option of a poll.
func ValidOption(text string) bool { return validLine(text, MaxOption) }

// Limits of a mini app's texts, in characters.
const (
	MaxAppName = 60  // also of the document's name and the summary
	MaxAppInfo = 120 // of what has happened, and of a notice
	MaxAppHref = 500

	// MaxAppNotices limits whom an update notifies by name. Larger groups are notified as a whole.
	MaxAppNotices = 50
)

// Limits of what a mini app sends at once, in bytes. They are those of webxdc.
const (
	MaxAppPayload = 128_000
	MaxRealtime   = 128_000
)

// maxAppParts are the parts of the largest update: those of its payload, and one for the rest.
const maxAppParts = (MaxAppPayload+demes.MaxText-1)/demes.MaxText + 1

// checkActivity checks the form of an activity. One of an unknown kind is shown as its text.
func checkActivity(a *Activity) error {
	if app := a.GetApp(); app != nil && !validLine(app.GetName(), MaxAppName) {
		return fmt.Errorf("name of an app: %w", ErrMalformed)
	}
	poll := a.GetPoll()
	if poll == nil {
		return nil
	}
	if n := len(poll.GetOptions()); n == 0 || n > MaxOptions {
		return fmt.Errorf("poll with %d options: %w", n, ErrMalformed)
	}
	for _, option := range poll.GetOptions() {
		if !ValidOption(option) {
			return fmt.Errorf("option of a poll: %w", ErrMalformed)
		}
	}
	return nil
}

// checkAction checks the form of an action. The chat checks whose it is.
func checkAction(a *Action) error {
	if a.GetCert() == nil {
		return fmt.Errorf("action of nobody: %w", ErrMalformed)
	}
	if update := a.GetAppUpdate(); update != nil {
		if !fitsAction(update) {
			return fmt.Errorf("update of an app that is too large for an action: %w", ErrMalformed)
		}
		return CheckAppUpdate(update)
	}
	if part := a.GetAppPart(); part != nil {
		return checkAppPart(part)
	}
	return nil
}

func fitsAction(u *AppUpdate) bool {
	size := len(u.GetPayload()) + len(u.GetHref())
	for _, n := range u.GetNotices() {
		size += len(n.GetAccount()) + len(n.GetText()) + 8 // and their framing
	}
	return size <= demes.MaxText
}

func checkAppPart(p *AppPart) error {
	rest := p.GetRest()
	withinLimits := p.GetIndex() < maxAppParts && len(p.GetPayload()) <= demes.MaxText
	eitherPayloadOrRest := (rest == nil) != (len(p.GetPayload()) == 0)
	wellFormed := withinLimits && eitherPayloadOrRest && rest.GetPayload() == ""
	if !wellFormed || !fitsAction(rest) {
		return fmt.Errorf("part of an app's update: %w", ErrMalformed)
	}
	return checkAppTexts(rest)
}

// AppActions returns the actions that carry an update: one, or its parts.
func AppActions(u *AppUpdate) (out []*Action) {
	if fitsAction(u) {
		return []*Action{{Kind: &Action_AppUpdate{AppUpdate: u}}}
	}
	for payload := range slices.Chunk([]byte(u.GetPayload()), demes.MaxText) {
		out = append(out, &Action{Kind: &Action_AppPart{AppPart: &AppPart{Index: uint32(len(out)), Payload: payload}}})
	}
	return append(out, &Action{Kind: &Action_AppPart{AppPart: &AppPart{Index: uint32(len(out)), Rest: WithPayload(u, nil)}}})
}

// WithPayload returns a copy of an update with another payload.
func WithPayload(u *AppUpdate, payload []byte) *AppUpdate {
	out := proto.CloneOf(u)
	out.Payload = string(payload)
	return out
}

// IsOfApp reports whether an action is an update of a mini app, or a part of one.
func IsOfApp(a *Action) bool { return a.GetAppUpdate() != nil || a.GetAppPart() != nil }

// UpdateEndingIn returns the update that an action is, or that it is the last part of; else nil.
// That of a part lacks its payload.
func UpdateEndingIn(a *Action) *AppUpdate { return cmp.Or(a.GetAppUpdate(), a.GetAppPart().GetRest()) }

// CheckAppUpdate validates an update of a mini app. Members may be hostile, so its texts must be single lines and
// its payload must be JSON.
func CheckAppUpdate(u *AppUpdate) error {
	if size := len(u.GetPayload()); size > MaxAppPayload || !utf8.ValidString(u.GetPayload()) || !json.Valid([]byte(u.GetPayload())) {
		return fmt.Errorf("update of an app with %d bytes: %w", size, ErrMalformed)
	}
	if !fitsAction(&AppUpdate{Href: u.GetHref(), Notices: u.GetNotices()}) {
		return fmt.Errorf("notices of an app's update: %w", ErrMalformed)
	}
	return checkAppTexts(u)
}

func checkAppTexts(u *AppUpdate) error {
	good := func(text string, most int) bool { return text == "" || validLine(text, most) }
	if !good(u.GetInfo(), MaxAppInfo) || !good(u.GetDocument(), MaxAppName) || !good(u.GetSummary(), MaxAppName) {
		return fmt.Errorf("text of an app's update: %w", ErrMalformed)
	}
	if href := u.GetHref(); href != "" && !ValidHref(href) || len(u.GetNotices()) > MaxAppNotices {
		return fmt.Errorf("place or notices of an app's update: %w", ErrMalformed)
	}
	for _, n := range u.GetNotices() {
		if size := len(n.GetAccount()); size != 0 && size != len(demes.AccountID{}) || !validLine(n.GetText(), MaxAppInfo) {
			return fmt.Errorf("notice of an app: %w", ErrMalformed)
		}
	}
	return nil
}

// ValidHref reports whether a text names a place in a mini app. It is relative to the app's
// folder, and cannot lead out of it.
func ValidHref(text string) bool {
	packed, err := url.Parse(text)
	if err != nil || !validLine(text, MaxAppHref) {
		return false
	}
	isRelative := packed.Scheme == "" && packed.Host == "" && packed.User == nil
	escapes := strings.HasPrefix(text, "/") || strings.Contains(text, `\`) || slices.Contains(strings.Split(packed.Path, "/"), "..")
	return isRelative && !escapes
}
