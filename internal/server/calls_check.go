package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/netinfo"
	"github.com/demes-chat/demes/internal/server/turn"
)

// checkCallRelay reports a port that could not be opened. If the name leads here, it also tests each way to the relay
// at that name.
func (s *Server) checkCallRelay(ctx context.Context, leadsHere bool) (results []demes.ServerCheck) {
	hasCertificate := s.certificates != nil && s.certificates.current.Load() != nil
	if leadsHere && hasCertificate && s.calls.overTLS != nil {
		results = append(results, s.checkCallsOverTLS(ctx))
	}
	switch {
	case s.calls.err != nil:
		results = append(results, demes.ServerCheck{Name: "calls", Detail: fmt.Sprintf("Port %d for calls could not be opened: %v", s.calls.port, s.calls.err),
			Advice: "Free that port and restart, or choose another with --web-call-port. " + s.withoutCallPort()})
	case leadsHere && s.calls.relay != nil:
		results = append(results, s.checkCallPort(ctx))
	}
	return results
}

// withoutCallPort says what becomes of calls while the port for UDP and TCP does not work.
func (s *Server) withoutCallPort() string {
	if s.calls.overTLS != nil {
		return "Until then, calls use port " + s.port() + ". They stutter more on a bad line."
	}
	return "Until then, browsers can call only those whom they reach directly."
}

func (s *Server) checkCallsOverTLS(ctx context.Context) demes.ServerCheck {
	if err := s.probeTLS(ctx); err != nil {
		return demes.ServerCheck{Name: "calls", Detail: "Port " + s.port() + " does not answer calls over TLS: " + err.Error(),
			Advice: "Pass that port on to this server unchanged. A proxy that reads HTTP drops calls."}
	}
	return demes.ServerCheck{Name: "calls", OK: true, Detail: "Port " + s.port() + " answers calls over TLS, as seen from this machine"}
}

func (s *Server) checkCallPort(ctx context.Context) demes.ServerCheck {
	port := strconv.Itoa(s.calls.port)
	silent := func(protocol string) demes.ServerCheck {
		return demes.ServerCheck{Name: "calls", Detail: protocol + " port " + port + " for calls does not answer at that name, as seen from this machine",
			Advice: "Open it for UDP and TCP in this server's firewall and the provider's, or forward it in your router. A web proxy does not pass it on. " + s.withoutCallPort()}
	}
	err := s.probeUDP(ctx)
	if wrong, is := errors.AsType[*turn.SourceError](err); is {
		return demes.ServerCheck{Name: "calls", Detail: fmt.Sprintf("Asked over UDP at %s, the port for calls answers from %s, and browsers drop that", wrong.Asked, wrong.Source),
			Advice: "Give the name the address that answers, or correct the rule that translates addresses in front of this server. Until then, calls use TCP."}
	}
	if err != nil {
		return silent("UDP")
	}
	if s.probeTCP(ctx) != nil {
		return silent("TCP")
	}
	return demes.ServerCheck{Name: "calls", OK: true, Detail: "Port " + port + " for calls answers over UDP and TCP, as seen from this machine"}
}

func (s *Server) probeTLS(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	conn, err := s.dialTLS(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	return turn.Probe(conn)
}

func (s *Server) probeTCP(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	conn, err := s.dialer().DialContext(ctx, "tcp", net.JoinHostPort(s.origin.Hostname(), strconv.Itoa(s.calls.port)))
	if err != nil {
		return err
	}
	defer conn.Close()
	return turn.Probe(conn)
}

// probeUDP returns a turn.SourceError if any address of the name is answered from another. Otherwise one answer is
// enough, because a container often lacks a route to the name's IPv6 address.
func (s *Server) probeUDP(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	targets, err := s.resolveName(ctx)
	if err != nil {
		return err
	}
	var probes []func() error
	for _, target := range targets {
		for _, source := range probeSources(target, ownAddresses()) {
			probes = append(probes, func() error { return turn.ProbeUDP(source, netip.AddrPortFrom(target, uint16(s.calls.port))) })
		}
	}
	results := make([]error, len(probes))
	var running sync.WaitGroup
	for i, probe := range probes {
		running.Go(func() { results[i] = probe() })
	}
	running.Wait()
	failures := errors.Join(results...)
	if _, hasWrongSource := errors.AsType[*turn.SourceError](failures); !hasWrongSource && slices.Contains(results, nil) {
		return nil
	}
	return failures
}

// probeSources returns the addresses from which to ask a target. The zero address leaves the choice to the system. That
// asks an own address from itself, and gets its answer from there in any case: only the others reveal a wrong source.
func probeSources(target netip.Addr, own []netip.Addr) []netip.Addr {
	if target.IsLoopback() {
		return []netip.Addr{target}
	}
	sources := []netip.Addr{{}}
	if !slices.Contains(own, target) {
		return sources
	}
	for _, other := range own {
		if other != target && other.Is4() == target.Is4() && other.IsGlobalUnicast() {
			sources = append(sources, other)
		}
	}
	return sources
}

func ownAddresses() (own []netip.Addr) {
	all, _ := netinfo.Addrs() // without them, the system chooses the source
	for _, one := range all {
		if prefix, err := netip.ParsePrefix(one.String()); err == nil {
			own = append(own, prefix.Addr())
		}
	}
	return own
}
