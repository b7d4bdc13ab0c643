package containers

import (
	"fmt"
	"slices"

	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/util/subpath"
)

// Reads reports whether a container mounts a path, or a directory with that path. A monitor that mounts the root reads no settings there.
func (s Service) Reads(file string) bool {
	return slices.ContainsFunc(s.Mounts, func(m docker.Mount) bool {
		return m.Kind == "bind" && m.Source != "/" && subpath.Within(file, m.Source)
	})
}

// Run is a change whose undo is considered.
type Run struct {
	// Down are the services that it has brought down, and NewImages those to which it has given another image.
	Down, NewImages []string
	// Executed are the resources whose actions it has begun.
	Executed []string
}

// Risks lists why a person should decide about the undo of a run: an old version would get data that a new one may have migrated, or
// the undo would not end the outage.
func (x Examination) Risks(run Run) (risks []string) {
	if x.Err != nil {
		return []string{"it is unknown whether containers have data: " + x.Err.Error()}
	}
	for _, s := range x.Services {
		isDown := slices.Contains(run.Down, s.Subject)
		isReverted := x.hasNewImageBeside(s, run.NewImages)
		if data := s.WritableData(); isReverted && data != "" && !s.Project.UndoWithData {
			risks = append(risks, fmt.Sprintf("%s can write to %s, and the new version may have migrated that data%s", s.Subject, data, s.optIn()))
		}
		if isDown && s.Condition != docker.Loops && !slices.Contains(run.Executed, s.Project.Resource) {
			risks = append(risks, fmt.Sprintf("it would not restart %s; run docker restart %s after it", s.Subject, s.Name))
		}
	}
	return risks
}

// hasNewImageBeside reports whether a service or another one of its project has a new image. An
// application without a volume may have migrated the database next to it.
func (x Examination) hasNewImageBeside(s Service, newImages []string) bool {
	return slices.ContainsFunc(x.Services, func(other Service) bool {
		sharesProject := s.Compose.Project != "" && other.Compose.Project == s.Compose.Project
		return (other.Subject == s.Subject || sharesProject) && slices.Contains(newImages, other.Subject)
	})
}

// Downgrades lists the services that have data and have not failed, among those to which an undo
// gives an earlier image. It returns one line for all of them if they are unknown.
func (x Examination) Downgrades(getsEarlierImage func(Service) bool) (lines []string) {
	if x.Err != nil {
		return []string{"it is unknown whether containers have data: " + x.Err.Error()}
	}

	for _, s := range x.Services {
		isBroken := s.Condition == docker.Loops || s.Condition == docker.Sick || s.Condition == docker.Crashed
		wasStoppedInLoop := s.Condition == docker.Halted && s.Restarts > 0
		hasFailed := isBroken || wasStoppedInLoop
		if !hasFailed && s.WritableData() != "" && !s.Project.UndoWithData && getsEarlierImage(s) {
			lines = append(lines, s.Subject+", which writes to "+s.WritableData())
		}
	}
	return lines
}

func (s Service) optIn() string {
	if s.Project.Resource == "" {
		return ""
	}
	return "; undo_with_data: true in " + s.Project.Resource + " allows such an undo"
}
