import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Function;

/** Prints a line for each call: its name, and 200, the status of the error, or the error. */
final class Calls {
    private final Set<String> names = new HashSet<>();
    private final Function<Object, Integer> statusOf;

    /** {@code statusOf} returns the status of an exception or a result, or null. */
    Calls(Function<Object, Integer> statusOf) {
        this.statusOf = statusOf;
    }

    void make(String name, Callable<?> call) {
        names.add(name);
        Object result;
        try {
            result = call.call();
        } catch (Exception error) {
            result = error;
        }
        var status = statusOf.apply(result);
        if (status == null) status = result instanceof Exception ? null : Integer.valueOf(200);
        System.out.println(name + " " + (status == null ? textOf((Exception) result) : status));
    }

    /** Prints the methods of a client that were not called. */
    void addMissing(String namespace, Object client) {
        for (Method method : client.getClass().getDeclaredMethods()) {
            var isCall = Modifier.isPublic(method.getModifiers())
                && !method.isAnnotationPresent(Deprecated.class)
                && !method.getName().matches("_.*|.*Async|withTransportOptions");
            var name = namespace + "." + method.getName();
            if (isCall && names.add(name)) {
                System.out.println(name + " was not called");
            }
        }
    }

    private static String textOf(Throwable error) {
        var text = error.toString().lines().findFirst().orElse("");
        return error.getCause() == null ? text : text + ": " + textOf(error.getCause());
    }
}
