package systemd

import (
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/sdbus"
)

// quadletState returns the enable state of a quadlet's service. The manager only calls it generated; the generator creates the links that
// the quadlet's [Install] section asks for.
func (u *Units) quadletState(name string) (string, error) {
	links, err := u.Glob("/run/systemd/generator/*.*/" + strings.ReplaceAll(name, `\`, `\\`))
	if len(links) == 0 {
		return "disabled", err
	}
	return "enabled", nil
}

// quadletsOf returns the quadlets that are named after a service.
func (u *Units) quadletsOf(name string) []string {
	var all []string
	for _, dir := range unitfile.QuadletDirs() {
		for _, pattern := range []string{"/*", "/*/*"} {
			found, _ := u.Glob(dir + pattern) // the pattern is valid
			all = append(all, found...)
		}
	}
	return slices.DeleteFunc(all, func(file string) bool { return !unitfile.Defines(file, name) })
}

// awaitsGenerator reports whether a unit that the manager does not find has a quadlet that is newer than the last daemon-reload.
func (u *Units) awaitsGenerator(ctx context.Context, q host.UnitQuery) bool {
	return slices.ContainsFunc(u.quadletsOf(q.Name), func(file string) bool {
		fact, err := q.Inspect(file)
		loads, unknown := u.loadTimes(ctx)
		return err == nil && unknown == nil && fact.CTime >= loads.Last
	})
}

// switchQuadlet fails unless the quadlet itself gives its service the state that verb, enable or disable, asks for.
func (u *Units) switchQuadlet(p sdbus.Properties, verb string) error {
	state, err := u.quadletState(p.ID)
	switch {
	case err != nil || state == verb+"d":
		return err
	case verb == "enable":
		return fault.New(fault.Failed, "%s is generated from %s: to enable it, add an [Install] section with WantedBy=multi-user.target there", p.ID, p.Source)
	}
	return fault.New(fault.Failed, "%s is generated from %s: to disable it, remove the [Install] section there", p.ID, p.Source)
}

// generated implements unitfile.ReadFile.
func (u *Units) generated(file string) []byte {
	if u.Read == nil {
		return nil
	}
	text, _ := u.Read(file) // most units are not generated
	return text
}

// imagesOf returns the services of the image quadlets that a unit's quadlet names.
func (u *Units) imagesOf(p sdbus.Properties) []unitfile.QuadletService {
	if !unitfile.RunsContainers(p.Source) {
		return nil
	}
	service, _ := unitfile.FindQuadlet(u.generated, p.ID)
	return service.Images(u.generated)
}

// imageInput returns the input that stands for an image quadlet together with its drop-ins.
func (u *Units) imageInput(q host.UnitQuery, image unitfile.QuadletService) (Input, error) {
	return u.unitFile(sdbus.Properties{Source: image.Source}, q, path.Join(unitfile.GeneratedDir, image.Name))
}

// quadletFiles returns the quadlets of a unit's images, and the declared drop-ins of those and of
// its own.
func (u *Units) quadletFiles(p sdbus.Properties, q host.UnitQuery) (files []string) {
	if !unitfile.Quadlet(p.Source) || q.Declared == nil {
		return nil
	}

	patterns := unitfile.QuadletService{Source: p.Source}.DropIns()
	for _, image := range u.imagesOf(p) {
		files = append(files, image.Source)
		patterns = append(patterns, image.DropIns()...)
	}
	for _, pattern := range patterns {
		files = append(files, q.Declared(pattern)...)
	}
	return files
}

// pullImages runs the services of a container's changed image quadlets again, because systemd does
// not. The old container keeps running meanwhile, and also if that fails.
func (w *Writer) pullImages(ctx context.Context, j *job) error {
	bus, ok := w.control.(*Bus)
	if !ok || j.Kind == host.StopUnit || j.Query.Inspect == nil {
		return nil
	}

	for _, image := range w.units.imagesOf(j.before) {
		in, err := w.units.imageInput(j.Query, image)
		if err != nil {
			return err
		}
		p, err := w.units.manager.Properties(ctx, image.Name)
		if err != nil {
			return err
		}
		isOutdated := p.Running() && p.InactiveExit <= in.CTime
		if !isOutdated && !slices.Contains(j.was.Inputs, in.Name) {
			continue
		}

		_ = w.ResetFailed(ctx, image.Name) // if that fails, the start says why
		result, err := bus.restartAlone(ctx, image.Name)
		if err != nil {
			return err
		}
		if result != "done" {
			return fault.New(fault.Failed, "%s was left as it is, because %s did not get its image%s",
				j.Name, image.Name, logHint(image.Name, p))
		}
	}
	return nil
}

// awaitContainers waits for the containers to which systemd passes on the restart of a container.
// Their starts come after the end of that job.
func (w *Writer) awaitContainers(ctx context.Context, j *job) {
	if j.Kind != host.RestartUnit || !unitfile.RunsContainers(j.before.Source) {
		return
	}
	bounded, cancel := context.WithDeadline(ctx, j.queued.Add(j.bound))
	defer cancel()

	for _, name := range w.stopWith(ctx, []string{j.Name}) {
		for bounded.Err() == nil {
			p, err := w.units.manager.Properties(ctx, name)
			if err != nil || p.Job == "" || !unitfile.RunsContainers(p.Source) {
				break // the final check reports what has come of it
			}
			w.sleep(bounded, 100*time.Millisecond)
		}
	}
}
