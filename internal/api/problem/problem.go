// Package problem turns errors into the answers that the local API gives for them: RFC 9457 problems
// with a stable code.
package problem

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/danielgtaylor/huma/v2"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/datadir"
)

// The codes of problems that arise before a call reaches the node; those of the
// node itself stand in package demes.
const (
	CodeToken     demes.Code = "unauthorized"
	CodeOrigin    demes.Code = "foreign-origin"
	CodeHost      demes.Code = "wrong-host"
	CodeNotFound  demes.Code = "not-found"
	CodeMethod    demes.Code = "method-not-allowed"
	CodeTooLarge  demes.Code = "too-large"
	CodeMediaType demes.Code = "unsupported-media-type"
	codeSlow      demes.Code = "too-slow"
	CodeSession   demes.Code = "code-expired"
	CodeUpgrade   demes.Code = "upgrade-required"
	CodeFaultsOff demes.Code = "faults-off"
)

// CodeNoLobby says that no lobby of a node takes knocks, or none yet.
const CodeNoLobby demes.Code = "no-lobby"

// Statuses gives each code of the node its HTTP status.
var Statuses = map[demes.Code]int{
	demes.CodeBadInput:       http.StatusBadRequest,
	demes.CodeTextEmpty:      http.StatusBadRequest,
	demes.CodeTextTooLong:    http.StatusBadRequest,
	demes.CodeLinkMalformed:  http.StatusBadRequest,
	demes.CodeUnknownChat:    http.StatusNotFound,
	demes.CodeUnknownMember:  http.StatusNotFound,
	demes.CodeUnknownJoin:    http.StatusNotFound,
	demes.CodeUnknownInvite:  http.StatusNotFound,
	demes.CodeUnknownMessage: http.StatusNotFound,
	demes.CodeUnknownFile:    http.StatusNotFound,
	demes.CodeUnknownImport:  http.StatusNotFound,
	demes.CodeIndexing:       http.StatusServiceUnavailable,
	demes.CodeChatAmbiguous:  http.StatusUnprocessableEntity,
	demes.CodeUndelivered:    http.StatusConflict,
	demes.CodePlaceUnsure:    http.StatusUnprocessableEntity,
	demes.CodeDatesAmbiguous: http.StatusUnprocessableEntity,
	demes.CodeNoCall:         http.StatusNotFound,
	demes.CodeFileTooLarge:   http.StatusRequestEntityTooLarge,
	demes.CodeUnknownDevice:  http.StatusNotFound,
	demes.CodeWrongPhase:     http.StatusConflict,
	demes.CodeNotHost:        http.StatusConflict,
	demes.CodeStaleCopy:      http.StatusConflict,
	demes.CodeNeedsUpdate:    http.StatusConflict,
	demes.CodeRestored:       http.StatusConflict,
	demes.CodeChatFull:       http.StatusConflict,
	demes.CodeNotAllowed:     http.StatusForbidden,
	demes.CodeDeviceRevoked:  http.StatusForbidden,
	demes.CodeRefused:        http.StatusForbidden,
	demes.CodeInviteUsed:     http.StatusGone,
	demes.CodeInviteExpired:  http.StatusGone,
	demes.CodeInviteRevoked:  http.StatusGone,
	demes.CodeTooMany:        http.StatusTooManyRequests,
	demes.CodeUnreachable:    http.StatusServiceUnavailable,
	demes.CodeShuttingDown:   http.StatusServiceUnavailable,
	demes.CodeStorage:        http.StatusInternalServerError,
	demes.CodeStorageFull:    http.StatusInsufficientStorage,
	demes.CodeProfileInUse:   http.StatusInternalServerError,
	demes.CodeProfileNewer:   http.StatusInternalServerError,
	demes.CodeProfileDamaged: http.StatusInternalServerError,
	demes.CodePortTaken:      http.StatusInternalServerError,
	demes.CodeInternal:       http.StatusInternalServerError,

	demes.CodeLocked:          http.StatusLocked,
	demes.CodeWrongPassphrase: http.StatusForbidden,
	demes.CodeNoPassphrase:    http.StatusConflict,
	demes.CodeNoAccountFile:   http.StatusNotFound,
	demes.CodeNoWords:         http.StatusConflict,
	demes.CodeProfileExists:   http.StatusConflict,
	demes.CodeNoKeychain:      http.StatusConflict,
}

// Problem is an answer that is not a success (RFC 9457). Code is its stable
// name; the words beside it may change. Secrets and inputs are never echoed.
type Problem struct {
	Type   string       `json:"type" doc:"Always about:blank. See code."`
	Title  string       `json:"title" doc:"What is wrong, in one short sentence."`
	Status int          `json:"status"`
	Detail string       `json:"detail" doc:"What to do about it."`
	Code   demes.Code   `json:"code" doc:"The stable name of the problem. Use it in programs."`
	Errors []FieldError `json:"errors,omitempty" doc:"The fields that are wrong."`

	CodedTitle  demes.Words `json:"coded_title,omitempty" doc:"The title as codes and values, for translation."`
	CodedDetail demes.Words `json:"coded_detail,omitempty" doc:"The detail as codes and values, for translation."`
}

// FieldError is one wrong field of a request.
type FieldError struct {
	Location string `json:"location" doc:"The wrong field, such as body.text or query.limit."`
	Message  string `json:"message"`
}

// maxFieldErrors bounds what a request full of mistakes makes of the answer.
const maxFieldErrors = 20

func (p *Problem) Error() string { return p.Title + ": " + p.Detail }

// GetStatus implements huma.StatusError.
func (p *Problem) GetStatus() int { return p.Status }

// ContentType implements huma.ContentTypeFilter.
func (p *Problem) ContentType(string) string { return "application/problem+json" }

// New makes a problem. The title says what is wrong, and the detail what to do.
func New(status int, code demes.Code, title, detail string) *Problem {
	return From(status, demes.Problem(code, title, detail))
}

// From makes the problem that answers with an error of the node.
func From(status int, e *demes.Error) *Problem {
	return &Problem{Type: "about:blank", Title: e.Title, Status: status, Detail: e.Detail, Code: e.Code, CodedTitle: e.TitleWords(), CodedDetail: e.DetailWords()}
}

// SetDetail replaces the advice.
func (p *Problem) SetDetail(detail demes.Words) {
	p.Detail = detail.String()
	p.CodedDetail = detail
}

// Internal answers for a mistake of the node.
func Internal() *Problem {
	return New(http.StatusInternalServerError, demes.CodeInternal, "Something went wrong inside DeMes",
		"It keeps running. Please report this, with the log.")
}

// BadField says which field of a request is wrong.
func BadField(location, message string) *Problem {
	p := New(http.StatusBadRequest, demes.CodeBadInput, "The request is not valid", "")
	p.SetDetail(demes.Wordsf("%s ", location) + demes.Words(message) + ".")
	p.Errors = []FieldError{{location, message}}
	return p
}

// Write answers with a problem.
func Write(w http.ResponseWriter, p *Problem) {
	w.Header().Set("Content-Type", p.ContentType(""))
	w.Header().Set("Cache-Control", "no-store")
	if p.Status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", `Bearer realm="demes"`)
	}
	w.WriteHeader(p.Status)
	_ = json.NewEncoder(w).Encode(p) // a client that is gone needs no answer
}

// Of turns an error of the node into what its user is shown. What has no
// code is the node's own mistake and goes to the log only.
func Of(log *slog.Logger, operation string, err error) *Problem {
	var ready *Problem
	var coded *demes.Error
	switch err = datadir.NameFull(err); {
	case errors.As(err, &ready):
		return ready
	case errors.As(err, &coded):
		status, known := Statuses[coded.Code]
		if !known {
			status = http.StatusInternalServerError
		}
		if status >= 500 {
			log.Error("a call failed", "call", operation, "error", err)
		}
		return From(status, coded)
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return New(http.StatusGatewayTimeout, codeSlow, "The node did not finish in time",
			"DeMes may have done what you asked. Check before you try again. A message with the same Idempotency-Key is stored only once.")
	}
	log.Error("a call failed", "call", operation, "error", err)
	return Internal()
}

// FromHuma makes problems of what huma finds wrong with a request: one status
// for all that is malformed, and no input echoed back.
func FromHuma(status int, message string, errs ...error) huma.StatusError {
	switch {
	case status == http.StatusRequestEntityTooLarge:
		return From(status, demes.ProblemOf(CodeTooLarge, "The request is too large", demes.Wordsf("Send less at a time: %s.", humaWords(message))))
	case status == http.StatusUnsupportedMediaType:
		return New(status, CodeMediaType, "The node accepts only JSON", "Send Content-Type: application/json.")
	case status == http.StatusRequestTimeout:
		return New(status, codeSlow, "The request did not arrive in time", "Send the request again.")
	case status == http.StatusInternalServerError && message != "cannot read request body":
		return Internal()
	case status >= 500:
		return New(http.StatusBadRequest, demes.CodeBadInput, "The request could not be read", "Send the request again.")
	}
	p := New(http.StatusBadRequest, demes.CodeBadInput, "The request is not valid", message+".")
	for _, err := range errs[:min(len(errs), maxFieldErrors)] {
		p.Errors = append(p.Errors, fieldError(err))
	}
	if len(p.Errors) > 0 {
		p.SetDetail(demes.Wordsf("%s ", p.Errors[0].Location) + humaWords(p.Errors[0].Message) + ".")
	}
	return p
}

// humaWords makes a value of the limit in a message of huma, which reports only finished text.
func humaWords(message string) demes.Words {
	before, after, hasLimit := strings.Cut(message, "=")
	var limit int64
	if _, err := fmt.Sscan(after, &limit); !hasLimit || err != nil {
		return demes.Words(message)
	}
	space, unit, _ := strings.Cut(after, strconv.FormatInt(limit, 10))
	return demes.Words(before+"="+space) + demes.Wordsf("%d", limit) + demes.Words(unit)
}

func fieldError(err error) FieldError {
	var detailed huma.ErrorDetailer
	if errors.As(err, &detailed) {
		d := detailed.ErrorDetail()
		return FieldError{Shown(d.Location, 100), Shown(d.Message, 200)}
	}
	return FieldError{"body", Shown(err.Error(), 200)}
}

// Shown truncates untrusted text to limit, so that an error message can quote it.
func Shown(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	for limit > 0 && !utf8.RuneStart(text[limit]) {
		limit--
	}
	return text[:limit] + "…"
}

// WriteError answers a call of Guarded with an error, as a node would. One without a code is shown
// as it is, so it must hold no secret.
func WriteError(w http.ResponseWriter, err error) {
	refusal := New(http.StatusInternalServerError, demes.CodeInternal, err.Error(), "")
	if coded, is := errors.AsType[*demes.Error](err); is {
		refusal = From(cmp.Or(Statuses[coded.Code], refusal.Status), coded)
	}
	Write(w, refusal)
}

// Locked refuses a call while the profile is locked.
func Locked() *Problem {
	return New(http.StatusLocked, demes.CodeLocked, "DeMes is locked", "Enter your passphrase in the page, or run demes node unlock.")
}

// Unauthorized refuses a call without a good token.
func Unauthorized() *Problem {
	return New(http.StatusUnauthorized, CodeToken, "The token is missing or wrong",
		"Read it from the file api-token in the data folder. It changes each time the node starts.")
}

// Foreign refuses a request from another site.
func Foreign() *Problem {
	return New(http.StatusForbidden, CodeOrigin, "Other websites cannot use this node",
		"Open the page with demes open.")
}

// Keeper refuses what needs a node that can read messages.
func Keeper() error {
	return demes.Problem(demes.CodeNotAllowed, "A server has no messages to show on a phone", "Use a node that is a member of your chats.")
}
