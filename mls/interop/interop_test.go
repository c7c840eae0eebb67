package main

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/mls"
)

// runner drives two clients over gRPC as the working group's test runner does: the same
// calls in the same order, and members compare their authenticators after each commit.
type runner struct {
	t       *testing.T
	http    *http.Client
	clients []string // addresses
	suite   uint32
	private bool
	states  map[string]uint32
	joiners map[string]uint32
}

func newRunner(t *testing.T) *runner {
	r := &runner{t: t}
	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)
	r.http = &http.Client{Transport: &http.Transport{Protocols: protocols}}
	for range 2 {
		listener, err := net.Listen("tcp", "localhost:0")
		if err != nil {
			t.Fatal(err)
		}
		server := newServer(newClient())
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			_ = server.Serve(listener)
		}()
		t.Cleanup(func() {
			r.http.CloseIdleConnections()
			_ = server.Shutdown(context.Background())
			<-ended
		})
		r.clients = append(r.clients, listener.Addr().String())
	}
	return r
}

// address spreads members over the clients.
func (r *runner) address(who string) string { return r.clients[int(who[0])%len(r.clients)] }

func ask[Response any](r *runner, who, name string, request any) (out Response, err error) {
	r.t.Helper()
	answer, err := r.http.Post("http://"+r.address(who)+service+name, "application/grpc", bytes.NewReader(frame(marshal(request))))
	if err != nil {
		r.t.Fatal(err)
	}
	defer answer.Body.Close()
	message, frameErr := readFrame(answer.Body)
	_, _ = answer.Body.Read(make([]byte, 1)) // trailers come with the end
	if status := answer.Trailer.Get("Grpc-Status"); status != codeOK {
		text, _ := url.PathUnescape(answer.Trailer.Get("Grpc-Message"))
		return out, fmt.Errorf("status %q: %s", status, text)
	}
	if frameErr != nil {
		r.t.Fatal(frameErr)
	}
	return out, unmarshal(message, &out)
}

func do[Response any](r *runner, who, name string, request any) Response {
	r.t.Helper()
	out, err := ask[Response](r, who, name, request)
	if err != nil {
		r.t.Fatalf("%s: %s: %v", who, name, err)
	}
	return out
}

func (r *runner) create(who string) {
	r.t.Helper()
	r.states, r.joiners = map[string]uint32{}, map[string]uint32{}
	r.states[who] = do[stateResponse](r, who, "CreateGroup", createGroupRequest{[]byte("group"), r.suite, r.private, []byte(who)}).State
}

func (r *runner) agree(who string, got, want []byte) {
	r.t.Helper()
	if len(want) == 0 || !bytes.Equal(got, want) {
		r.t.Fatalf("%s has authenticator %x, the committer %x", who, got, want)
	}
}

func (r *runner) keyPackage(who string) []byte {
	r.t.Helper()
	k := do[keyPackageResponse](r, who, "CreateKeyPackage", createKeyPackageRequest{r.suite, []byte(who)})
	if len(k.InitPriv) == 0 || len(k.EncryptionPriv) == 0 || len(k.SignaturePriv) == 0 {
		r.t.Fatal("private keys are missing")
	}
	r.joiners[who] = k.Transaction
	return k.Message
}

// externalJoin lets one join by way of a member, and the others follow.
func (r *runner) externalJoin(by, who string, request externalJoinRequest, members ...string) {
	r.t.Helper()
	info := do[groupInfoResponse](r, by, "GroupInfo", groupInfoRequest{r.states[by], request.RemovePrior})
	request.GroupInfo, request.Tree, request.EncryptHandshake, request.Identity = info.GroupInfo, info.Tree, r.private, []byte(who)
	joined := do[externalJoinResponse](r, who, "ExternalJoin", request)
	r.states[who] = joined.State
	for _, m := range append(members, by) {
		r.agree(m, do[stateResponse](r, m, "HandleCommit", handleCommitRequest{r.states[m], nil, joined.Commit}).Authenticator, joined.Authenticator)
	}
}

func (r *runner) commit(by string, request commitRequest, members, joiners []string) {
	r.t.Helper()
	request.State = r.states[by]
	made := do[commitResponse](r, by, "Commit", request)
	want := do[stateResponse](r, by, "HandlePendingCommit", stateRequest{r.states[by]}).Authenticator
	for _, m := range members {
		r.agree(m, do[stateResponse](r, m, "HandleCommit", handleCommitRequest{r.states[m], request.ByReference, made.Commit}).Authenticator, want)
	}
	for _, j := range joiners {
		joined := do[stateResponse](r, j, "JoinGroup", joinGroupRequest{r.joiners[j], made.Welcome, r.private, []byte(j), made.Tree})
		r.agree(j, joined.Authenticator, want)
		r.states[j] = joined.State
	}
}

func (r *runner) propose(who, name string, request any) []byte {
	r.t.Helper()
	return do[proposalResponse](r, who, name, request).Proposal
}

// eachMode runs a script for every suite, with handshakes encrypted and not.
func eachMode(t *testing.T, script func(*runner)) {
	r := newRunner(t)
	suites := do[suitesResponse](r, "a", "SupportedCiphersuites", empty{}).Suites
	if len(suites) != len(mls.Suites()) || !slices.Contains(suites, uint32(mls.ChaCha20)) {
		t.Fatalf("suites are %v", suites)
	}
	for _, suite := range suites {
		for _, private := range []bool{false, true} {
			t.Run(fmt.Sprintf("%v/private=%v", mls.Suite(suite), private), func(t *testing.T) {
				r.t, r.suite, r.private = t, suite, private
				script(r)
			})
		}
	}
}

func description(kind string) proposalDescription { return proposalDescription{Type: []byte(kind)} }

var required = []extension{{3, []byte{0, 0, 0}}, {5, []byte{0}}}

func TestEveryProposalByReferenceAndByValue(t *testing.T) {
	longtest.OrRace(t)
	eachMode(t, func(r *runner) {
		r.create("alice")
		r.externalJoin("alice", "bob", externalJoinRequest{})
		adds := [][]byte{
			r.propose("alice", "AddProposal", bytesRequest{r.states["alice"], r.keyPackage("carol")}),
			r.propose("bob", "AddProposal", bytesRequest{r.states["bob"], r.keyPackage("dave")}),
		}
		erin := description("add")
		erin.KeyPackage = r.keyPackage("erin")
		r.commit("alice", commitRequest{ByReference: adds, ByValue: []proposalDescription{erin}, ExternalTree: true}, []string{"bob"}, []string{"carol", "dave", "erin"})

		for _, who := range []string{"alice", "bob"} {
			for _, id := range []string{"one", "two"} {
				do[empty](r, who, "StorePSK", storePSKRequest{r.states[who], []byte(id), []byte("secret " + id)})
			}
		}
		bob := r.states["bob"]
		references := [][]byte{
			r.propose("bob", "RemoveProposal", bytesRequest{bob, []byte("carol")}),
			r.propose("bob", "GroupContextExtensionsProposal", extensionsRequest{bob, required}),
			r.propose("bob", "ExternalPSKProposal", bytesRequest{bob, []byte("one")}),
			r.propose("bob", "ResumptionPSKProposal", epochRequest{bob, 1}),
			r.propose("bob", "UpdateProposal", stateRequest{bob}),
		}
		values := []proposalDescription{description("remove"), description("externalPSK"), description("resumptionPSK")}
		values[0].Removed, values[1].PSK, values[2].Epoch = []byte("dave"), []byte("two"), 2
		r.commit("alice", commitRequest{ByReference: references, ByValue: append(values, proposalDescription{Type: []byte("remove"), Removed: []byte("erin")})}, []string{"bob"}, nil)
		r.commit("alice", commitRequest{ByValue: []proposalDescription{description("groupContextExtensions")}, ForcePath: true}, []string{"bob"}, nil)

		sealed := do[protectResponse](r, "alice", "Protect", protectRequest{r.states["alice"], []byte("aad"), []byte("hello")})
		opened := do[unprotectResponse](r, "bob", "Unprotect", unprotectRequest{bob, sealed.Ciphertext})
		if string(opened.Plaintext) != "hello" || string(opened.AuthenticatedData) != "aad" {
			r.t.Fatalf("bob reads %q", opened.Plaintext)
		}
		for _, name := range []string{"StateAuth", "Export"} {
			a := do[secretResponse](r, "alice", name, exportRequest{State: r.states["alice"], Label: "label", Context: []byte("context"), Length: 32})
			b := do[secretResponse](r, "bob", name, exportRequest{State: bob, Label: "label", Context: []byte("context"), Length: 32})
			r.agree("bob", b.Secret, a.Secret)
		}
	})
}

func TestWhoLostItsStateComesBack(t *testing.T) {
	eachMode(t, func(r *runner) {
		r.create("alice")
		r.externalJoin("alice", "bob", externalJoinRequest{})
		do[empty](r, "alice", "StorePSK", storePSKRequest{r.states["alice"], []byte("id"), []byte("secret")})
		r.externalJoin("alice", "bob", externalJoinRequest{RemovePrior: true, PSKs: []preSharedKey{{[]byte("id"), []byte("secret")}}})
	})
}

func TestProposalsOfWhoIsNotAMember(t *testing.T) {
	longtest.OrRace(t)
	eachMode(t, func(r *runner) {
		r.create("alice")
		info := do[groupInfoResponse](r, "alice", "GroupInfo", groupInfoRequest{State: r.states["alice"]})
		ask := do[keyPackageResponse](r, "bob", "NewMemberAddProposal", newMemberRequest{info.GroupInfo, []byte("bob")})
		r.joiners["bob"] = ask.Transaction
		r.commit("alice", commitRequest{ByReference: [][]byte{ask.Message}}, nil, []string{"bob"})

		signer := do[signerResponse](r, "bot", "CreateExternalSigner", createKeyPackageRequest{r.suite, []byte("bot")})
		add := r.propose("alice", "AddExternalSigner", bytesRequest{r.states["alice"], signer.Sender})
		r.commit("alice", commitRequest{ByReference: [][]byte{add}}, []string{"bob"}, nil)
		carol := description("add")
		carol.KeyPackage = r.keyPackage("carol")
		do[empty](r, "alice", "StorePSK", storePSKRequest{r.states["alice"], []byte("id"), []byte("secret")})
		do[empty](r, "bob", "StorePSK", storePSKRequest{r.states["bob"], []byte("id"), []byte("secret")})
		do[empty](r, "carol", "StorePSK", storePSKRequest{r.joiners["carol"], []byte("id"), []byte("secret")})
		psk := description("externalPSK")
		psk.PSK = []byte("id")
		info = do[groupInfoResponse](r, "alice", "GroupInfo", groupInfoRequest{r.states["alice"], true})
		var proposals [][]byte
		for _, d := range []proposalDescription{carol, psk} {
			proposals = append(proposals, r.propose("bot", "ExternalSignerProposal", signerProposalRequest{signer.Signer, 0, info.GroupInfo, info.Tree, d}))
		}
		r.commit("alice", commitRequest{ByReference: proposals}, []string{"bob"}, []string{"carol"})
	})
}

func TestReInitAndBranch(t *testing.T) {
	longtest.OrRace(t)
	eachMode(t, func(r *runner) {
		r.create("alice")
		r.externalJoin("alice", "bob", externalJoinRequest{})
		r.externalJoin("alice", "carol", externalJoinRequest{}, "bob")

		branch := do[subgroupResponse](r, "alice", "CreateBranch", branchRequest{State: r.states["alice"], GroupID: []byte("branch"),
			KeyPackages: [][]byte{r.keyPackage("bob")}, ExternalTree: true, Extensions: required})
		r.agree("bob", do[stateResponse](r, "bob", "HandleBranch", handleBranchRequest{r.states["bob"], r.joiners["bob"], branch.Welcome, branch.Tree}).Authenticator, branch.Authenticator)

		next := uint32(mls.P256)
		if r.suite == next {
			next = uint32(mls.XWing)
		}
		proposal := r.propose("bob", "ReInitProposal", reInitRequest{r.states["bob"], next, []byte("group++"), required})
		made := do[commitResponse](r, "alice", "ReInitCommit", commitRequest{State: r.states["alice"], ByReference: [][]byte{proposal}})
		closed := map[string]reInitResponse{"alice": do[reInitResponse](r, "alice", "HandlePendingReInitCommit", stateRequest{r.states["alice"]})}
		for _, m := range []string{"bob", "carol"} {
			closed[m] = do[reInitResponse](r, m, "HandleReInitCommit", handleCommitRequest{r.states[m], [][]byte{proposal}, made.Commit})
			r.agree(m, closed[m].Authenticator, closed["alice"].Authenticator)
		}
		opened := do[subgroupResponse](r, "carol", "ReInitWelcome", reInitWelcomeRequest{ReInit: closed["carol"].ReInit,
			KeyPackages: [][]byte{closed["alice"].KeyPackage, closed["bob"].KeyPackage}, ForcePath: true})
		for _, m := range []string{"alice", "bob"} {
			r.agree(m, do[stateResponse](r, m, "HandleReInitWelcome", handleReInitWelcomeRequest{closed[m].ReInit, opened.Welcome, opened.Tree}).Authenticator, opened.Authenticator)
		}
	})
}

func TestErrorsAreAnswered(t *testing.T) {
	r := newRunner(t)
	for name, want := range map[string]string{"Commit": "never given out", "NoSuchCall": `status "12"`, "JoinGroup": "never given out"} {
		if _, err := ask[empty](r, "a", name, stateRequest{99}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
