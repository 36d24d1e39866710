// Gives the search for a linear order a hint. A member whose log is paused answers reads, and leaves
// dozens of writes without a response. Without the hint, the search tries every subset of them.

package validate

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
	"go.uber.org/zap"

	"go.etcd.io/etcd/tests/v3/robustness/model"
)

// Tries the order of the log first. The hint only picks one of the possible outcomes and moments of
// each unanswered transaction, so it cannot hide a violation. If it fails, the full search decides.
func validateInLogOrder(lg *zap.Logger, log []model.EtcdRequest, keys []string, operations []porcupine.Operation, timeout time.Duration) LinearizationResult {
	if pinned, ok := pinToLog(operations, log); ok {
		result := validateLinearizableOperationsAndVisualize(lg, keys, pinned, timeout)
		if result.Status == Success {
			return result
		}
	}
	return validateLinearizableOperationsAndVisualize(lg, keys, operations, timeout)
}

// Lets each unanswered transaction take effect as late as the responses allow, in the order of the
// log, or never if the log lacks it. Returns false if that would be before its call.
func pinToLog(operations []porcupine.Operation, log []model.EtcdRequest) ([]porcupine.Operation, bool) {
	byCall := slices.SortedFunc(slices.Values(operations), func(a, b porcupine.Operation) int {
		return cmp.Compare(a.Call, b.Call)
	})
	var pinned []porcupine.Operation
	equals := map[string][]porcupine.Operation{}
	for _, operation := range byCall {
		request := operation.Input.(model.EtcdRequest)
		equals[nameOf(request)] = append(equals[nameOf(request)], operation)
		if !isUnansweredTxn(operation) {
			pinned = append(pinned, operation)
		}
	}
	moments := latestMoments(pinned, log)
	for i, request := range log {
		name := nameOf(request)
		if len(equals[name]) == 0 {
			continue
		}
		operation := equals[name][0]
		equals[name] = equals[name][1:]
		if !isUnansweredTxn(operation) {
			continue
		}
		if moments[i] < operation.Call {
			return nil, false
		}
		operation.Call, operation.Return = moments[i], moments[i]
		operation.Output = model.MaybeEtcdResponse{Persisted: true}
		pinned = append(pinned, operation)
	}
	return pinned, len(log) > 0
}

// Returns for each entry a moment before the next entry's, and before any response that shows it.
func latestMoments(answered []porcupine.Operation, log []model.EtcdRequest) []int64 {
	state, _ := model.NewReplay(log).StateForRevision(1)
	moments := make([]int64, len(log))
	for i, request := range log {
		before := state.Revision
		state, _ = state.Step(request)
		moments[i] = math.MaxInt64
		for _, operation := range answered {
			if state.Revision > before && operation.Output.(model.MaybeEtcdResponse).Revision > before {
				moments[i] = min(moments[i], operation.Return-1)
			}
		}
	}
	for i := len(log) - 2; i >= 0; i-- {
		moments[i] = min(moments[i], moments[i+1]-1)
	}
	return moments
}

func isUnansweredTxn(operation porcupine.Operation) bool {
	response := operation.Output.(model.MaybeEtcdResponse)
	return operation.Input.(model.EtcdRequest).Type == model.Txn && (response.Error != "" || response.Persisted)
}

func nameOf(request model.EtcdRequest) string {
	return fmt.Sprint(request.Txn)
}
