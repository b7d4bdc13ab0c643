package host

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/livestate"
)

const defaultHealthTimeout = "30s"

// UnitHealth is the health probe of a unit. At least one of TCP and HTTP is set.
type UnitHealth struct {
	TCP  uint16
	HTTP string
	// Address is the IP address for TCP, or "" for the loopback interface.
	Address string
	// Status is the expected HTTP status, or 0 for any 2xx.
	Status int
	// Listener is another unit that may own the port.
	Listener string
	// Timeout is how long the unit may take to become healthy after a start or reload.
	Timeout time.Duration
}

// HealthOf returns the network probe that a resource declares, or nil. A health command is no part
// of it, because every check runs this probe.
func HealthOf(res *drift.Resource) (*UnitHealth, error) {
	isProbed := res.Traits().OwnsA(drift.Unit) || livestate.IsProject(res)
	if !isProbed || res.Field("health") == nil {
		return nil, nil
	}
	var d struct {
		TCP                              uint16
		Status                           int
		HTTP, Address, Listener, Timeout string
	}
	err := json.Unmarshal(res.Field("health"), &d)
	if err != nil || d.TCP == 0 && d.HTTP == "" {
		if declares.HealthCommand(res) != nil {
			return nil, nil
		}
		return nil, misusef("%s: health needs a port in tcp, a URL in http or a command in run", res.ID)
	}
	timeout, err := time.ParseDuration(cmp.Or(d.Timeout, defaultHealthTimeout))
	if err != nil {
		return nil, misusef("%s: health.timeout: %w", res.ID, err)
	}
	return &UnitHealth{TCP: d.TCP, HTTP: d.HTTP, Address: d.Address, Status: d.Status, Listener: d.Listener, Timeout: timeout}, nil
}

// Unhealthy returns why the unit of a resource is not active, fails its probe or cannot be examined, or "" if it is healthy.
func (r *Reader) Unhealthy(ctx context.Context, res *drift.Resource) string {
	if livestate.IsProject(res) {
		why, err := liveReader{r}.Probe(ctx, res, false)
		if err != nil {
			return err.Error()
		}
		return why
	}
	_, name := res.Owned()
	s, err := r.unit(ctx, unitRequest{ID: res.ID, Name: name})
	switch {
	case err != nil:
		return err.Error()
	case s.ActiveState != "active" && s.ActiveState != "reloading" && s.ActiveState != "refreshing":
		return fmt.Sprintf("it is %s (%s)", s.ActiveState, s.SubState)
	}
	return s.Unhealthy
}
