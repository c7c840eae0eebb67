package main

import "time"

// preparing is how long the devices of a home chat get to publish their prekeys, and to use one. The API shows no end
// of that, so TestAnOfferThatWaitsIsFollowedAfterAnUpdate checks the sample.
const preparing = 30 * time.Second

// waiting has handshakes that an update interrupts, with their letters in the server's folder. Ed's welcome waits for
// him, and Di's request for a member. Ann has begun a private chat with Bo, whose offer waits. A use of her link is left.
func waiting(s *stage) {
	s.expectServer()
	ann, bo, cy := s.addWith("Ann", withMail...), s.addWith("Bo", withMail...), s.addWith("Cy", withMail...)
	family := begin("Family", ann, bo, cy)
	keeper := ann.addServer(family)
	s.Invite = ann.invite(family, false)
	ann.sendText(family, "The link is on the fridge")
	time.Sleep(preparing)
	for _, n := range []*node{ann, bo, cy} {
		n.stop()
	}

	ed := s.addWith("Ed", withMail...)
	ed.askByMail(s.Invite)
	ed.stop()
	for _, n := range []*node{ann, bo, cy} {
		n.start()
	}
	until("Ed is admitted", func() bool { return len(field[[]fields](ann.view(family), "members")) == 5 })
	ann.sendText(family, "Welcome, Ed")
	ann.awaitPosted(family)
	account := bo.account()
	bo.stop()
	cy.stop()

	id := field[string](ann.call("POST", "/chats", body{"with": []string{account}}), "id")
	s.Chats["Private"] = id
	ann.write(chat("/chats/"+id), body{"text": "Just between us"})
	ann.write(family, body{"text": "Is anybody there?"})
	time.Sleep(preparing)
	ann.awaitPosted(family, chat("/chats/"+id))
	ann.stop()

	di := s.addWith("Di", withMail...)
	di.askByMail(s.Invite)
	di.stop()
	keeper.stop()
	s.addToSample(ann, bo, cy, di, ed, keeper)
}

// askByMail follows a link while no member is online, and waits until a relay has the request.
func (n *node) askByMail(link string) {
	path := "/joins/" + field[string](n.call("POST", "/joins", body{"link": link}), "join")
	until("the request of "+n.Name+" is posted", func() bool { return field[bool](n.call("GET", path, nil), "mailed") })
}

// awaitPosted waits until the mailbox has all that the node has to post in some chats.
func (n *node) awaitPosted(chats ...chat) {
	for _, c := range chats {
		until("the mailbox has the messages", func() bool { return !field[bool](n.view(c), "unposted") })
	}
}
