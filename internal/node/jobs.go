package node

import (
	"context"

	"github.com/demes-chat/demes/internal/node/rounds"
)

// startRounds starts the periodic jobs.
func (n *Node) startRounds() {
	n.rounds.Start(rounds.Config{HandleMailed: n.handleMailed, OnOver: n.chats.WakeAll, Jobs: []func(context.Context){
		n.serverRequests.Review,
		n.checkServers,
		n.mover.Review,
		n.Founder.ResumeFoundings,
		n.Founder.AdoptStrandedGuests,
		n.sendOffers,
		n.vacancies.OfferVacancies,
		n.vacancies.MailVacancies,
		n.ownChats.NotifyFollowers,
		n.document.Syncer().Sync,
		n.storeAccountFile,
		n.Service.SweepShelf,
		n.Service.FinishDrops,
		func(context.Context) { n.chats.PurgeDeleted() },
	}})
}

// handleMailed handles the frames that letters have brought. The documents come first, since a block in one refuses an
// offer. The prekeys follow the offers, since their review may erase a secret that an offer needs.
func (n *Node) handleMailed(ctx context.Context) (isDone bool) {
	hasDocuments := n.document.MergeMailed(ctx)
	hasOffers := n.invitee.AcceptMailedOffers(ctx)
	n.prekeys.Review(ctx)
	hasVacancies := n.vacancies.TakeMailedVacancies()
	return hasDocuments && hasOffers && hasVacancies
}

func (n *Node) sendOffers(ctx context.Context) {
	if err := n.offers.Send(ctx); err != nil {
		n.log.Warn("an offer stays open", "err", err)
	}
}

func (n *Node) storeAccountFile(ctx context.Context) {
	if n.cfg.Server == nil && !n.revocations.Revokes(n.me) {
		n.accountFile.Review(ctx)
	}
}

func (n *Node) checkServers(ctx context.Context) {
	if !n.keeper && !n.revocations.Revokes(n.me) {
		n.serverChecker.Review(ctx)
	}
}
