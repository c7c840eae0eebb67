package mls

import (
	"cmp"
	"fmt"
	"slices"
)

// subsetLabel separates these ciphertexts from the others that are encrypted to the keys of the tree.
const subsetLabel = "SubsetMessage"

// MaxCover bounds the nodes to which one message is encrypted. With X-Wing, their ciphertexts take 117 KB.
const MaxCover = 100

// nodeCiphertext is a plaintext that is encrypted to the key of one node of the tree.
type nodeCiphertext struct {
	node nodeIndex
	box  sealed
}

// EncryptExcept encrypts a short plaintext that the members at the excluded leaves cannot read. It uses
// EncryptWithLabel (RFC 9420 §5.1.3) with the keys of the largest subtrees that have no excluded leaf, so in a tree
// without blanks the cost is logarithmic. If more than [MaxCover] keys are needed, the members of the smallest
// subtrees are left out.
//
// It is no part of RFC 9420, and does not authenticate the sender: sign the result, and name the sender in context.
func (o *Observer) EncryptExcept(excluded []LeafIndex, context, plaintext []byte) ([]byte, error) {
	t := o.epoch.tree
	cover := t.appendCover(nil, t.root(), excluded)
	slices.SortStableFunc(cover, func(a, b nodeIndex) int { return cmp.Compare(b.level(), a.level()) })
	var all []nodeCiphertext
	for _, x := range cover[:min(len(cover), MaxCover)] {
		box, err := o.epoch.suite.encryptWithLabel(t.nodes[x].encryptionKey(), subsetLabel, context, plaintext)
		if err != nil {
			return nil, err
		}
		all = append(all, nodeCiphertext{x, box})
	}
	return encode(func(w *writer) {
		writeList(w, all, func(w *writer, c nodeCiphertext) {
			w.uint32(uint32(c.node))
			c.box.encode(w)
		})
	}), nil
}

// appendCover appends the nodes under x whose private keys every member there has one of, and no excluded member
// has any of. A member knows only keys of its own direct path (RFC 9420 §4.2).
func (t *tree) appendCover(out []nodeIndex, x nodeIndex, excluded []LeafIndex) []nodeIndex {
	switch {
	case !slices.ContainsFunc(excluded, func(i LeafIndex) bool { return x.covers(i.node()) }):
		return t.appendResolution(out, x)
	case x.isLeaf():
		return out
	}
	return t.appendCover(t.appendCover(out, x.left(), excluded), x.right(), excluded)
}

// DecryptSubset decrypts what [Observer.EncryptExcept] has encrypted with the same context. It returns ErrDecrypt if
// this member was left out, or if a commit has since replaced the key that was used for it.
func (g *Group) DecryptSubset(context, ciphertext []byte) ([]byte, error) {
	all, err := decodeAll(ciphertext, func(r *reader) []nodeCiphertext {
		return list(r, MaxCover, func(r *reader) nodeCiphertext { return nodeCiphertext{nodeIndex(r.uint32()), decodeSealed(r)} })
	})
	if err != nil {
		return nil, err
	}
	for _, c := range all {
		if key := g.epoch.keys[c.node]; key != nil {
			return g.epoch.suite.decryptWithLabel(key, subsetLabel, context, c.box)
		}
	}
	return nil, fmt.Errorf("decrypt without the key of any of %d nodes: %w", len(all), ErrDecrypt)
}
