package mls

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

func TestASubsetMessageOpensForAllButTheExcluded(t *testing.T) {
	longtest.Only(t)
	eachSuite(t, func(t *testing.T, s Suite) {
		w := crowd(t, s, 8)
		w.commit(w.members[0], Commit{}, w.newMember("unmerged"), w.newMember("unmerged too"))
		observer := must[*Observer](t)(Observe(must[[]byte](t)(w.members[0].group.GroupInfo(true)), nil, w.policy()))
		context := []byte("from the first member")
		for _, excluded := range [][]LeafIndex{nil, {0}, {5}, {9}, {2, 7, 8}} {
			sealed := must[[]byte](t)(observer.EncryptExcept(excluded, context, []byte("hello")))
			for _, m := range w.members {
				plain, err := m.group.DecryptSubset(context, sealed)
				if opens := err == nil && string(plain) == "hello"; opens == slices.Contains(excluded, m.group.Self()) {
					t.Errorf("without the leaves %v, leaf %d gets %q, %v", excluded, m.group.Self(), plain, err)
				}
			}
			_, err := w.members[1].group.DecryptSubset([]byte("from somebody else"), sealed)
			refused(t, err, ErrDecrypt)
			if _, err = w.members[1].group.DecryptSubset(context, sealed[:len(sealed)/2]); err == nil {
				t.Error("half a ciphertext was decrypted")
			}
		}
	})
}

func TestOnlyAViewWithTreeKeysOpensASubsetMessageOfItsEpoch(t *testing.T) {
	w := crowd(t, X25519, 3)
	reader := w.members[1]
	observer := must[*Observer](t)(Observe(must[[]byte](t)(reader.group.GroupInfo(true)), nil, w.policy()))
	sealed := must[[]byte](t)(observer.EncryptExcept([]LeafIndex{2}, nil, []byte("hello")))
	without, with := reader.group.Freeze(), reader.group.FreezeWithTreeKeys()
	w.commit(reader, Commit{})

	stored := must[*Group](t)(Load(with.Records(), w.policy()))
	equal(t, "plaintext", must[[]byte](t)(stored.DecryptSubset(nil, sealed)), []byte("hello"))
	for _, g := range []*Group{without, reader.group} {
		_, err := g.DecryptSubset(nil, sealed)
		refused(t, err, ErrDecrypt)
	}
}

func TestASubsetMessageHasFewCiphertexts(t *testing.T) {
	longtest.Only(t)
	const leaves = 256
	full := &tree{}
	for x := range nodeIndex(2*leaves - 1) {
		n := &node{parent: &parentNode{}}
		if x.isLeaf() {
			n = &node{leaf: &LeafNode{}}
		}
		full.nodes = append(full.nodes, n)
	}
	if cover := full.appendCover(nil, full.root(), []LeafIndex{77}); len(cover) != 8 {
		t.Errorf("all but one of %d members are covered by %d nodes, want 8", leaves, len(cover))
	}

	w := newWorld(t, X25519)
	first := w.found("first")
	var joiners []*member
	for i := range MaxCover + 8 {
		joiners = append(joiners, w.newMember(fmt.Sprint("m", i)))
	}
	w.commit(first, Commit{}, joiners...)
	observer := must[*Observer](t)(Observe(must[[]byte](t)(first.group.GroupInfo(true)), nil, w.policy()))
	sealed, readers := must[[]byte](t)(observer.EncryptExcept([]LeafIndex{0}, nil, []byte("hello"))), 0
	for _, m := range joiners {
		if _, err := m.group.DecryptSubset(nil, sealed); err == nil {
			readers++
		}
	}
	if readers != MaxCover {
		t.Errorf("%d of %d members who have never committed can read it, want %d", readers, len(joiners), MaxCover)
	}
}

// The thief has the secrets of one epoch, as a removed member does, and the views that a member has kept since.
func TestPastTreeKeysLeadAFormerMemberUpToTheirOwnersCommit(t *testing.T) {
	w := crowd(t, X25519, 3)
	owner, other := w.members[0], w.members[1]
	thief := must[*Group](t)(Load(w.members[2].group.Records(), w.policy()))
	for i, committer := range []*member{other, other, owner} {
		thief.epoch.keys = owner.group.FreezeWithTreeKeys().epoch.keys
		commit := w.commit(committer, Commit{}).Message
		follows := false
		for leaf := range LeafIndex(len(w.members)) {
			thief.epoch.self = leaf
			r, err := thief.Receive(commit, w.now)
			if err == nil {
				check(t, thief.Merge(r.Commit))
				follows = bytes.Equal(thief.Authenticator(), owner.group.Authenticator())
				break
			}
		}
		if follows != (committer != owner) {
			t.Errorf("commit %d, by %s: the thief follows: %v", i, committer.name, follows)
		}
	}
}
