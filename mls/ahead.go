package mls

import (
	"bytes"

	"github.com/demes-chat/demes/internal/identity/signature"
)

// opened is a message whose signature is valid, and whose key may have been used before.
type opened struct {
	from    senderData
	content *authenticated
}

// OpenAhead makes Receive several times cheaper for these application messages, because it
// checks their signatures together. It changes nothing else: Receive still gives each message
// once, or says what is wrong with it. The contents are kept until then, or until the
// next call.
func (g *Group) OpenAhead(messages [][]byte) {
	g.opened = nil
	if g.expelled || len(messages) < 2 {
		return
	}
	trial := newSecretTree(g.epoch.suite, 1, nil) // only Receive uses up keys of the group
	defer trial.erase()
	var names []string
	var all []opened
	var signed []signature.Signed
	for _, message := range messages {
		r, wire, err := openMessage(message)
		if err != nil || wire != WirePrivate {
			continue
		}
		if o, err := g.openOne(trial, bytes.Clone(r.b)); err == nil {
			names, all = append(names, string(r.b)), append(all, o)
			signed = append(signed, o.content.toVerify(g.epoch.tree.leaf(o.from.leaf).SignatureKey, g.epoch.encoded))
		}
	}
	g.opened = make(map[string]opened, len(all))
	for i, valid := range g.epoch.suite.verifyAll(signed, &g.policy, nil) {
		if valid {
			g.opened[names[i]] = all[i]
		}
	}
}

// openOne decrypts an application message, whose signature is not checked yet.
func (g *Group) openOne(trial *secretTree, b []byte) (o opened, err error) {
	m, err := decodeAll(b, decodePrivateMessage)
	if err != nil {
		return o, err
	}
	if m.kind != ContentApplication {
		return o, ErrMalformed
	}
	if err := g.epoch.addressed(m.groupID, m.epoch); err != nil {
		return o, err
	}
	if o.from, err = g.sender(m); err != nil {
		return o, err
	}
	if err := g.ratchets.lend(trial, o.from.leaf); err != nil {
		return o, err
	}
	key, advance, err := trial.receive(o.from.leaf, applicationRatchet, o.from.generation)
	if err != nil {
		return o, err
	}
	if o.content, err = m.openContent(g.epoch.suite, o.from, key); err != nil {
		return o, err
	}
	trial.apply(advance)
	key.erase()
	return o, nil
}
