package judge

import (
	"context"
	"errors"

	"gyrum.ai/engine/containers"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/health"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
)

// This file finds the services that a change has left running with wrong answers.

// These are HTTP statuses.
const (
	statusNotFound    = 404
	firstServerError  = 500
	statusUnavailable = 503
)

// showsOutage reports whether an unexpected status is that of a broken service. A redirect or a
// refusal may be the purpose of the change, and an unavailable service may be migrating its data.
func showsOutage(status int) bool {
	isServerError := status >= firstServerError && status != statusUnavailable
	return isServerError || status == statusNotFound
}

// passingProbes returns the HTTP probes that running services pass before a plan acts on them, by id.
func (h Host) passingProbes(ctx context.Context, plan *drift.Report) map[string]host.UnitHealth {
	prober := h.Machine.Reading().Prober
	if prober == nil || !verdict.JudgesAnswers(ctx) {
		return nil
	}

	passing := map[string]host.UnitHealth{}
	for _, it := range plan.Items {
		r := h.Resource.OfItem(it)
		probe, _ := host.HealthOf(&r) // the plan reports the error
		mayPass := probe != nil && probe.HTTP != "" && drift.IsRunning(it.Observed)
		if mayPass && prober.Probe(ctx, *probe, nil) == nil {
			passing[r.ID] = *probe
		}
	}
	return passing
}

// wronglyAnswering returns the services that have passed their probe before the change, and whose
// action has ended with a wrong answer to it.
func (j *Run) wronglyAnswering(ctx context.Context, watched containers.Examination) (services []string) {
	for _, id := range j.failed {
		probe, hasPassed := j.passing[id]
		if !hasPassed {
			continue
		}
		status, isWrong := errors.AsType[health.WrongStatus](j.host.Machine.Reading().Prober.Probe(ctx, probe, nil))
		if isWrong && showsOutage(status.Got) {
			services = append(services, j.host.servicesOf(id, watched)...)
		}
	}
	return services
}

// servicesOf returns the unit of a resource, or the containers of its project.
func (h Host) servicesOf(id string, watched containers.Examination) (services []string) {
	r, _ := h.Resource(id)
	if kind, name := r.Owned(); kind == drift.Unit {
		services = append(services, name)
	}
	for _, s := range watched.Services {
		if s.Project.Resource == id {
			services = append(services, s.Subject)
		}
	}
	return services
}
