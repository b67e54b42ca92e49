import java.util.concurrent.Callable;

final class Steps {
  /** Prints the result of a step, or its error. A failed step does not stop the later ones. */
  static void step(String name, Callable<Object> action) {
    String result;
    try {
      result = String.valueOf(action.call());
    } catch (Exception error) {
      result = error + ", caused by " + error.getCause();
    }
    System.out.println(name + ": " + result.replace('\n', ' '));
  }
}
