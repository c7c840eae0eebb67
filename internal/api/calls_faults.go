package api

import (
	"context"
	"fmt"
	"math"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
)

const (
	maxFaults     = 1024
	maxFaultDelay = 600_000 // ten minutes, in milliseconds
)

func (s *Server) registerFaults() {
	route.Register(s.routes, route.Operation("get-faults", http.MethodGet, "/faults", http.StatusOK, "The faults of this node's links (only with --faults)"),
		func(ctx context.Context, n *node.Node, _ *route.Empty) (*route.Answer[faultsBody], error) {
			return s.faults(ctx, n)
		})
	route.Register(s.routes, route.Operation("put-faults", http.MethodPut, "/faults", http.StatusOK, "Replace all faults until the node stops (only with --faults)"), s.putFaults)
}

type faultsBody struct {
	Links []demes.LinkFault `json:"links"`
}

type faultInput struct {
	Peer     string  `json:"peer" maxLength:"256" doc:"A device, or * for all others."`
	DelayMs  float64 `json:"delay_ms,omitempty"`
	JitterMs float64 `json:"jitter_ms,omitempty"`
	Loss     float64 `json:"loss,omitempty" doc:"0 to 1"`
	Cut      bool    `json:"cut,omitempty"`
}

type faultsInput struct {
	Body struct {
		Links []faultInput `json:"links" maxItems:"1024"`
	}
}

func (s *Server) faultsOff() error {
	if s.cfg.Faults {
		return nil
	}
	return problem.New(http.StatusNotFound, problem.CodeFaultsOff, "Faults are turned off", "Start the node with --faults to test with bad connections.")
}

func (s *Server) faults(ctx context.Context, n *node.Node) (*route.Answer[faultsBody], error) {
	if err := s.faultsOff(); err != nil {
		return nil, err
	}
	return route.Answered(faultsBody{route.List(n.Faults(ctx))}, nil)
}

func (s *Server) putFaults(ctx context.Context, n *node.Node, in *faultsInput) (*route.Answer[faultsBody], error) {
	if err := s.faultsOff(); err != nil {
		return nil, err
	}
	faults := make([]demes.LinkFault, 0, len(in.Body.Links))
	seen := map[string]bool{}
	for i, fault := range in.Body.Links {
		if err := checkFault(fmt.Sprintf("body.links[%d]", i), fault, seen); err != nil {
			return nil, err
		}
		faults = append(faults, demes.LinkFault(fault))
	}
	if err := n.SetFaults(ctx, faults); err != nil {
		return nil, err
	}
	return s.faults(ctx, n)
}

func checkFault(location string, fault faultInput, seen map[string]bool) error {
	if _, err := demes.ParseDeviceID(fault.Peer); err != nil && fault.Peer != "*" {
		return problem.BadField(location+".peer", "must be a device or *")
	}
	if seen[fault.Peer] {
		return problem.BadField(location+".peer", "appears twice")
	}
	seen[fault.Peer] = true
	for name, value := range map[string]float64{"delay_ms": fault.DelayMs, "jitter_ms": fault.JitterMs} {
		if value < 0 || value > maxFaultDelay || math.IsNaN(value) {
			return problem.BadField(location+"."+name, fmt.Sprintf("must be between 0 and %d", maxFaultDelay))
		}
	}
	if fault.Loss < 0 || fault.Loss > 1 {
		return problem.BadField(location+".loss", "must be between 0 and 1")
	}
	return nil
}
