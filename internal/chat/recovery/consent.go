package recovery

import (
	"cmp"
	"fmt"
	"reflect"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/rollback"
	"github.com/demes-chat/demes/internal/chat/session"
)

// The user is asked one question at a time, whatever path has raised it (spec/log.md#rolling-back).

// question is a proposal that waits for the user. The zero value is none.
type question struct {
	rollback.Proposal
	view *demes.ApartView
}

// newQuestion returns the question for a proposal that the gate has refused.
func (r *Recovery) newQuestion(p rollback.Proposal) question {
	view := r.newStepView(demes.ApartConfirm, p.With...)
	identity := fmt.Append(nil, p.Line, p.With)
	for _, c := range p.Undone {
		identity = fmt.Append(identity, c.Index, c.Of.Device)
	}
	view.Question = demes.Sum(identity).String()
	view.Undone = r.roster.MaskBlockedNames(viewsOf(p.Undone))
	for _, d := range p.Overruled {
		view.Overruled = append(view.Overruled, *r.roster.PeerView(d))
	}
	return question{p, view}
}

// viewsOf returns the lines by which a question names changes. A person who was removed with several devices has one.
func viewsOf(changes []rollback.Change) (views []demes.ChangeView) {
	type removal struct {
		index  uint64
		person demes.AccountID
	}
	isNamed := map[removal]bool{}
	for _, c := range changes {
		if c.Kind == demes.ChangeRemoved {
			one := removal{c.Index, c.Of.Account}
			if isNamed[one] {
				continue
			}
			isNamed[one] = true
		}
		views = append(views, demes.ChangeView{
			ID: fmt.Sprintf("%d-%d", c.Index, len(views)), At: demes.ChangeTime(c.LogMs),
			Kind: c.Kind, Member: personOf(c.Of), By: personOf(c.By), Role: c.Role,
		})
	}
	return views
}

// personOf returns nil for the zero Party.
func personOf(p rollback.Party) *demes.ChangePerson {
	if p.Device.IsZero() {
		return nil
	}
	person := &demes.ChangePerson{Name: cmp.Or(p.Name, p.Device.Short()), Device: p.Device.String()}
	if p.Account != (demes.AccountID{}) {
		person.Account = p.Account.String()
	}
	return person
}

// askAboutSide records a question about another side, and returns its view.
func (r *Recovery) askAboutSide(p rollback.Proposal) *demes.ApartView {
	r.sideQuestion = r.newQuestion(p)
	return r.sideQuestion.view
}

// AskAboutOrder asks the user about another order in this device's line. nil withdraws the question.
func (r *Recovery) AskAboutOrder(p *rollback.Proposal) {
	if p == nil && r.orderQuestion.view == nil {
		return
	}
	old := r.orderQuestion.view
	r.orderQuestion = question{}
	if p != nil {
		r.orderQuestion = r.newQuestion(*p)
	}
	if !reflect.DeepEqual(old, r.orderQuestion.view) {
		r.out.Notify(session.Notice{Kind: session.NoticeMode})
	}
}

// dropSideQuestion ends the question about a side, and the consent to it, once no side is in sight.
func (r *Recovery) dropSideQuestion() {
	if r.sideQuestion.view != nil {
		r.sideQuestion = question{}
		r.gate.Close()
	}
}

// undoneBySwitch returns the changes that a switch to a line would take back, as far as the way there is known.
func (r *Recovery) undoneBySwitch(line uint64) ([]rollback.Change, error) {
	if _, knowsPath := r.facts.Lines().Path(line); !knowsPath {
		return nil, nil
	}
	return r.gate.ChangesAfter(r.facts.Lines().SharedUpTo(line, r.facts.State().Head.Line))
}

// CheckQuestion fails if Apart no longer shows the question that the user has read. "" stands for any.
func (r *Recovery) CheckQuestion(read string) error {
	if shown := r.Apart(); read != "" && shown != nil && shown.Step == demes.ApartConfirm && shown.Question != read {
		return demes.Problem(demes.CodeWrongPhase, "The question has changed", "Nothing was changed. Read again what joining the others would undo.")
	}
	return nil
}

// JoinThem records the user's consent to what Apart shows. It fails if there is no other side or order.
func (r *Recovery) JoinThem() error {
	r.reviewedAt, r.mail.tried = 0, false
	switch {
	case r.apart == nil && r.orderQuestion.view != nil:
		r.gate.Agree(r.orderQuestion.Proposal)
	case r.apart != nil && r.apart.Step == demes.ApartConfirm:
		r.gate.Agree(r.sideQuestion.Proposal)
		r.trustContacts()
	case r.apart == nil || r.route.since == 0:
		return demes.Problem(demes.CodeWrongPhase, "There is nobody to join", "No member who can be reached now is waiting for this device in another copy of the chat.")
	}
	return nil
}

// ConsentCount returns how often JoinThem has answered a question in this run.
func (r *Recovery) ConsentCount() int { return r.gate.ConsentCount() }
